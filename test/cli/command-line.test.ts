/** Tests command-line parsing and help, and that docs/reference/CLI.md matches the subcommands. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { CLIENT_OPTIONS, SERVER_OPTIONS } from '../../src/terminal/endpoints.js';
import { type OptionSpec, UsageError } from '../../src/terminal/subcommand.js';
import { SUBCOMMANDS } from '../../src/cli/subcommands.js';
import { COMMAND_LINES, splitLine } from './command-lines.js';

const MANUAL = readFileSync(new URL('../../docs/reference/CLI.md', import.meta.url), 'utf8');

function helpFor(...args: string[]): string {
  const invocation = parseCommandLine(args, {});
  if (invocation.kind !== 'help') throw new Error(`"sextet ${args.join(' ')}" does not show help`);
  return invocation.text;
}

test.each(COMMAND_LINES)('parses the command line "%s"', (line, outcome) => {
  const { args, env } = splitLine(line);
  const parse = () => parseCommandLine(args, env);
  if (outcome instanceof RegExp) {
    expect(parse).toThrow(UsageError);
    expect(parse).toThrow(outcome);
  } else if (typeof outcome === 'string') expect(parse().kind).toBe(outcome);
  else expect(parse()).toMatchObject({ kind: 'run', command: { name: args[0] }, options: outcome });
});

test('the main help and docs/reference/CLI.md list every subcommand, and nothing else', () => {
  const names = SUBCOMMANDS.map(({ name }) => name);
  const listed = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name);
  expect(listed(helpFor(), /^ {2}([a-z-]{2,}) /gm)).toEqual([...names, 'help']);
  expect(listed(MANUAL, /^## sextet (.*)$/gm)).toEqual(names);
  expect(MANUAL).toContain(
    SUBCOMMANDS.map(({ name, summary }) => `| [\`${name}\`](#sextet-${name}) | ${summary} |\n`).join(''),
  );
});

test('the help has groups, and starts with the local cluster', () => {
  expect(helpFor()).toMatch(/\nRun a local cluster:\n {2}up .*\nMove data:\n {2}copy /s);
  expect(helpFor('exec', '--help')).toMatch(/\nServers:\n {2}--cluster .*\nInject faults:\n {2}--explore /s);
});

test('the help of a subcommand shows its own description, default and environment variable for each option', () => {
  const flat = (name: string) => helpFor(name, '--help').replaceAll(/\s+/g, ' ');
  expect(flat('up')).toContain(
    'free ones (default: for up, 7000 in a cluster and otherwise 6379, env: SEXTET_PORT) --',
  );
  expect(flat('doctor')).toContain('--port <port> port of the server (env: SEXTET_PORT) --');
  expect(flat('rdb')).toContain('in the summary (default: 10) --');
});

/** A table leaves out its last columns if they are empty. */
const trimmed = (row: string): string => row.replace(/( {2}\|)+$/, '');
const rowOf = ({ flags, description, defaultText = '', env }: OptionSpec<unknown>): string =>
  trimmed(`| \`${flags}\` | ${description} | ${defaultText} | ${env ? `\`${env}\`` : ''} |`);
const rowsIn = (section: string) => (section.split('\n| given |')[0].match(/^\| `-.*/gm) ?? []).map(trimmed);
const titled = (title: string) => MANUAL.split(/^## /m).find((text) => text.startsWith(`${title}\n`)) ?? '';
const sectionOf = (name: string) => titled(`sextet ${name}`);
const DEPLOYMENT_ROWS = rowsIn(titled('Deployment options'));
/** `exec` reads only one of the variables. */
const deploymentRowsOf = (name: string) =>
  DEPLOYMENT_ROWS.map((row) => (name === 'up' ? row : trimmed(row.replace(/`SEXTET_(?!LIKE)\w+`/, ''))));

/** `cli` and `proxy` have dozens of options, which only their help lists. */
const MAX_LISTED_OPTIONS = 20;

/** Returns the usage line of a subcommand in the manual, which names its own options and the shared groups. */
function usageOf({ name, args, options }: (typeof SUBCOMMANDS)[number]): string {
  const groups = {
    'connection options': 'url' in options ? [SERVER_OPTIONS, CLIENT_OPTIONS].flatMap(Object.values).map(rowOf) : [],
    'deployment options': 'primaries' in options ? deploymentRowsOf(name) : [],
  };
  const shared = Object.values(groups).flat();
  const own = Object.values(options)
    .filter((spec) => spec.flags !== '--no-color' && !shared.includes(rowOf(spec)))
    .map(({ flags }) => flags.replace(/^-\w, /, ''));
  const groupNames = Object.entries(groups).flatMap(([title, rows]) => (rows.length > 0 ? [title] : []));
  const listed = own.length > MAX_LISTED_OPTIONS ? ['options'] : [...own, ...groupNames];
  return ['sextet', name, ...listed.map((text) => `[${text}]`), args ?? ''].join(' ').trim();
}

test('docs/reference/CLI.md names the subcommands without --no-color', () => {
  const names = SUBCOMMANDS.filter(({ options }) => !('noColor' in options)).map(({ name }) => `\`${name}\``);
  expect(/all\scommands\sexcept([^.]*)/.exec(MANUAL)?.[1].match(/`.*?`/g)).toEqual(names);
});

test('docs/reference/CLI.md lists the connection options', () => {
  const section = MANUAL.split(/^#+ /m).find((text) => text.startsWith('Connection options\n')) ?? '';
  expect(rowsIn(section)).toEqual(Object.values(SERVER_OPTIONS).map(rowOf));
});

test.each(['up', 'exec'])('sextet %s has each deployment option of docs/reference/CLI.md', (name) => {
  const { options } = SUBCOMMANDS.find((command) => command.name === name)!;
  expect(Object.values(options).map(rowOf)).toEqual(expect.arrayContaining(deploymentRowsOf(name)));
});

describe.each(SUBCOMMANDS)('sextet $name', (command) => {
  const { name, options, examples } = command;
  const specs = Object.values(options);

  test('--help lists all options of the subcommand and no others', () => {
    const listed = [...helpFor(name, '--help').matchAll(/^ {2}(-\S+(?: \S+){0,2})/gm)].map(([, flags]) => flags);
    expect(listed).toEqual([...specs.map(({ flags }) => flags), expect.stringMatching(/^(-h, )?--help$/)]);
    expect(helpFor('help', name)).toBe(helpFor(name, '--help'));
  });

  test('has examples, and each is a valid command line', () => {
    expect(examples).not.toEqual([]);
    for (const example of examples) {
      expect(helpFor(name, '--help')).toContain(`\n  sextet ${example}`);
      expect(parseCommandLine(example.split(' '), {})).toMatchObject({ kind: 'run', command: { name } });
    }
  });

  test('docs/reference/CLI.md contains the usage line with the options of the subcommand', () => {
    const [, usage = ''] = sectionOf(name).split('\n\n');
    expect(usage.trim().replace(/\s+/g, ' ')).toBe(usageOf(command));
  });
});

test('the shell examples in docs/reference/CLI.md are valid command lines', () => {
  const examples = [...MANUAL.matchAll(/^sextet (.*?)(?: +#.*)?$/gm)].map(([, line = '']) => line.split(' '));
  expect(examples).not.toEqual([]);
  for (const args of examples) expect(parseCommandLine(args, {}).kind).toBe('run');
});
