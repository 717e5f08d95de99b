/** Checks the Markdown pages against the repository: paths, links, example configurations and lists. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { INDEX, listPages, readManual, slugify } from '../../scripts/manual.mjs';
import { ALL_GROUPS } from '../../src/modules/builtin.js';
import { DIRECTIVES } from '../../src/node/config/table.js';
import { TestNode } from '../support/test-node.js';
import { PRODUCTS, SERVER_LAYERS } from './config.js';
import { readDirectory } from './source.js';

const ROOT = new URL('../../', import.meta.url);
const read = (path: string | URL): string => readFileSync(new URL(path, ROOT), 'utf8');

const PAGES = ['', 'bench/']
  .flatMap((dir) => readdirSync(new URL(dir || '.', ROOT)).map((name) => dir + name))
  .filter((path) => path.endsWith('.md'))
  .concat(listPages());
/** These are beside the code, and are not part of the manual. */
const INTRODUCTIONS = ['resp', 'slots', 'gossip', 'replication', ...PRODUCTS.keys()]
  .map((dir) => `src/${dir}/README.md`)
  .concat('project/README.md');

const captures = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, match]) => match!);

/** Returns the cells of all table rows except the header rows. */
function tableRows(text: string): string[][] {
  const lines = text.split('\n');
  return lines
    .filter((line, i) => line.startsWith('| ') && !(lines[i + 1] ?? '').startsWith('|--'))
    .map((line) =>
      line
        .slice(2, -2)
        .split(' | ')
        .map((cell) => cell.trim()),
    );
}

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchors(text: string): string[] {
  const slugs = captures(text, /^#+ (.*)$/gm).map(slugify);
  return slugs.map((slug, i) => {
    const repeats = slugs.slice(0, i).filter((earlier) => earlier === slug).length;
    return repeats === 0 ? slug : `${slug}-${repeats}`;
  });
}

describe.each([...PAGES, ...INTRODUCTIONS])('%s', (path) => {
  const text = read(path);

  test('mentions only paths that exist', () => {
    const paths = captures(text, /`((?:src|test|docs|bench|scripts)\/[\w./-]*)`/g);
    expect(paths.filter((name) => !existsSync(new URL(name, ROOT)))).toEqual([]);
  });

  test('has no broken relative links', () => {
    const isBroken = (link: string): boolean => {
      const url = new URL(link, new URL(path, ROOT));
      return !existsSync(url) || (url.hash !== '' && !anchors(read(url)).includes(url.hash.slice(1)));
    };
    expect(captures(text, /\]\((?!https?:)([^)\s]+)\)/g).filter(isBroken)).toEqual([]);
  });

  test('has no line over 120 columns outside tables', () => {
    expect(text.split('\n').filter((line) => !line.startsWith('|') && [...line].length > 120)).toEqual([]);
  });

  test.each(captures(text, /```conf\n([\s\S]*?)```/g))('example config %# loads without warnings', (config) => {
    const { log } = new TestNode(...config.trim().split('\n'));
    expect(log.filter((line) => line.startsWith('warning'))).toEqual([]);
  });
});

test('a packaged page says that a clone is needed before it names a script or a directory of the repository', () => {
  const pages = PAGES.filter((path) => !/^(bench|CHANGELOG|docs\/internals)/.test(path));
  const inRepository = /npm run (conformance|bench|site|test:)|[` ](src|test|bench|scripts|project)\/\w/;
  const unexplained = pages.flatMap((path) => {
    const sections = read(path)
      .replace(/<!--.*?-->/gs, '')
      .split(/^## /m);
    // The README is about both, so each of its sections has to say so.
    const explains = (i: number) => sections.slice(path === 'README.md' ? i : 0, i + 1).join('');
    const isUnexplained = (text: string, i: number) =>
      inRepository.test(text) && !/\b(clone|repository)\b/.test(explains(i));
    return sections.filter(isUnexplained).map((text) => `${path}: ${text.split('\n')[0]}`);
  });
  expect(unexplained).toEqual([]);
});

test('a link whose text is a file name leads to that file', () => {
  const links = PAGES.flatMap((path) => [...read(path).matchAll(/\[([\w-]+\.md)\]\(([^)#]+)/g)]);
  expect(links.filter(([, name, target]) => !target.endsWith(name)).map(([link]) => link)).toEqual([]);
});

test.each(INTRODUCTIONS)('%s links to each source file that it names', (path) => {
  const text = read(path);
  const linked = captures(text, /\]\(([^)]+\.ts)\)/g).map((link) => `/${link}`);
  const named = captures(text, /(?<![\w./-])(?!test\/)(\w[\w/-]*\.ts)\b/g);
  expect(named.filter((name) => !linked.some((link) => link.endsWith(`/${name}`)))).toEqual([]);
});

test('docs/README.md lists every other page once', () => {
  const listed = readManual().flatMap(({ pages }) => pages.map(({ path }) => path));
  expect([...listed, INDEX].sort()).toEqual([...PAGES].sort());
});

test('the layer table in ARCHITECTURE.md matches the import rules', () => {
  const documented = tableRows(read('docs/internals/ARCHITECTURE.md'))
    .filter(([dir]) => SERVER_LAYERS.has(dir ?? ''))
    .map(([dir, mayImport, pure]) => {
      return [dir, mayImport === '–' ? '' : mayImport?.split(', ').sort().join(' '), pure === 'yes'];
    });
  const enforced = [...SERVER_LAYERS].map(([dir, layer]) => [dir, [...layer.mayImport].sort().join(' '), layer.isPure]);
  expect(documented).toEqual(enforced);
});

test('the table of features in ARCHITECTURE.md names only paths that exist', () => {
  const [, section] = read('docs/internals/ARCHITECTURE.md').split(/^## (?:Features by layer|The components)/m);
  const paths = captures(section, /`(?:src\/)?([\w-]+\/[\w./-]*)`/g);
  expect(paths.length).toBeGreaterThan(40);
  expect(paths.filter((path) => !existsSync(new URL(`src/${path}`, ROOT)))).toEqual([]);
});

test('ARCHITECTURE.md lists the products in the order of their imports', () => {
  const listed = captures(read('docs/internals/ARCHITECTURE.md'), /^\| \[([\w-]+)\]\(.*\/README\.md\) /gm);
  expect(listed).toEqual([...PRODUCTS.keys()]);
});

test.each([...PRODUCTS])('src/%s/README.md names the products that it may import', (dir, { mayImport }) => {
  const [sentence] = captures(read(`src/${dir}/README.md`), /[Ii]t may import ([^.]*)\./g);
  const others = [...PRODUCTS.keys()].filter((name) => name !== dir);
  const named = sentence === 'every other product' ? others : captures(sentence, /`([\w-]+)`/g);
  expect(named).toEqual(mayImport.filter((name) => PRODUCTS.has(name)));
});

describe('SERVER-DIFFERENCES.md', () => {
  const text = read('docs/reference/SERVER-DIFFERENCES.md');

  test('lists every command and directive that is flagged as an extension', () => {
    const [, extensions = ''] = text.split('\n## Extensions\n');
    const commands = ALL_GROUPS.flatMap(({ rows }) => rows).filter(([, , flags]) =>
      flags.split(' ').includes('extension'),
    );
    const directives = DIRECTIVES.filter(([, , , , flags]) => flags.split(' ').includes('extension'));
    const names = [
      ...commands.map(([name]) => name.replace('|', ' ').toUpperCase()),
      ...directives.map(([name]) => name),
    ];
    expect(names.length).toBeGreaterThan(1);
    expect(names.filter((name) => !extensions.includes(name))).toEqual([]);
  });

  test('lists a directive as ignored only if no code reads it', () => {
    const [list = ''] = captures(text, /nothing for them to control:([^:]*?)\.\n/g);
    const names = captures(list, /`([^`]+)`/g);
    expect(names.length).toBeGreaterThan(10);
    expect(DIRECTIVES.map(([name]) => name)).toEqual(expect.arrayContaining(names));
    const sources = readDirectory('src', '.ts').filter(({ path }) => !path.startsWith('src/node/config'));
    const field = (name: string): string => name.replace(/[-_]([a-z])/g, (_, char: string) => char.toUpperCase());
    expect(names.filter((name) => sources.some((source) => source.text.includes(`.${field(name)}`)))).toEqual([]);
  });
});
