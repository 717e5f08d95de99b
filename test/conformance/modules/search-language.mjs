/**
 * Sends the same random FT.EXPLAIN, highlighting, expression and FT.AGGREGATE commands to sextet and to Redis with the
 * real Search module, in RESP2 and RESP3, and compares the replies.
 *
 *   node test/conformance/modules/search-language.mjs [--commands 20000] [--seed 1] [--only explain] [--record]
 *
 * `--commands` counts for each generator. `--record` saves the real replies for test/modules/search/language.test.ts.
 * A difference is accepted only if `departure` recognises it as one in docs/data-types/SEARCH-QUERIES.md. They are
 * counted.
 */
import { writeFileSync } from 'node:fs';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { finish } from '../../support/harness.mjs';
import { startWithModules } from './real-modules.mjs';
import { GENERATORS, normalize, setUpCommands } from './search-language-cases.mjs';

const { values: options } = parseArgs({
  options: {
    commands: { type: 'string', default: '20000' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string' },
    record: { type: 'boolean' },
  },
});

const GOLDEN = new URL('../../golden/modules/search-language.jsonl', import.meta.url);
const SHOWN_FAILURES = 12;
const MALFORMED_COMPARISON = /@\w+ ?(==|!=|[<>]=?)(?!=? ?([+-]?(\d+(\.\d+)?(e\d)?|inf)|\$k) ) *\S*/g;
const MAY_BE_HUGE_OR_NAN = /\^|exp|log|sqrt|\/|% .* %|(abs|ceil|floor)\([^\d-]/;
const STOP_WORD = /\b(the|of|a)\b/g;
const OTHER_SYNTAX_ERROR = 'another text for a syntax error';
/** The share of commands with that difference is limited, so that it cannot hide a general change of the texts. */
const MAX_OTHER_SYNTAX_ERRORS = { explain: 0.015, expression: 0.08 };

class Side {
  constructor(kind) {
    this.kind = kind;
  }

  async start() {
    await this.server?.stop();
    this.server = await startWithModules(['search', 'json'], {
      kind: this.kind,
      config: { 'crash-log-enabled': 'no' },
    });
    this.clients = { 2: await this.server.connect(), 3: await this.server.connect() };
    await this.clients[3].call('HELLO', 3);
    // A query must not time out on a busy machine.
    for (const args of [['FT.CONFIG', 'SET', 'TIMEOUT', 0], ...setUpCommands()]) await this.clients[2].call(...args);
    return this;
  }

  /** Returns null if the real module has crashed. */
  async run(args, protocol) {
    try {
      return normalize(args, (await this.clients[protocol].pipeline([args]))[0]);
    } catch (error) {
      if (this.kind === 'ours') throw new Error(`${JSON.stringify(args)}: ${error}\n${this.server.logTail()}`);
      await this.start();
      return null;
    }
  }
}

const isInvalid = (reply) => /^-(Syntax error|Unknown (symbol|function)|Missing \(or badly)/.test(reply);

/** Replaces each call that writes a NaN as text, if the two results of the call differ at most in its sign. */
async function withoutNanTexts(args, run) {
  const source = args.at(-3);
  let edited = source;
  for (const { index } of source.matchAll(/(format|to_str)\(/g)) {
    let depth = 0;
    const end = [...source.slice(index).matchAll(/[()]/g)].find(([mark]) => (mark === '(' ? ++depth : --depth) === 0);
    if (end === undefined) continue;
    const call = source.slice(index, index + end.index + 1);
    const [ours, real] = await run(args.with(-3, call));
    if (/nan/i.test(ours) && isDeepStrictEqual(ours, real)) edited = edited.replace(call, '"nan"');
  }
  return edited;
}

/** The real module's `fast_timegm` takes 2100 for a leap year. */
const before2101 = (call, name, seconds) => (Number(seconds) < Date.UTC(2101, 0) / 1000 ? call : `${name}(0)`);

/** `run` sends a command to both servers. */
async function departure(args, ours, real, run) {
  /** Repeats the command with one argument edited, to show that the edited part caused the difference. */
  async function agreeWith(at, ...edit) {
    const edited = args.at(at).replace(...edit);
    return edited !== args.at(at) && isDeepStrictEqual(...(await run(args.with(at, edited))));
  }
  if (real === null) return 'the real module crashed';
  if (ours[0] === '-' && real[0] === '-' && (isInvalid(ours) || isInvalid(real))) return OTHER_SYNTAX_ERROR;
  if (args.includes('WITHCURSOR') && ours[2] === ':0' && isDeepStrictEqual(ours[1], real[1]))
    return 'a cursor ends without an empty batch';
  if (args[0] === 'FT.AGGREGATE') {
    if (isInvalid(ours) && /["']/.test(args.at(-3).replace(/"[^"]*"|'[^']*'/g, ''))) return 'an unclosed quote';
    const edited = await withoutNanTexts(args, run);
    if (await agreeWith(-3, args.at(-3), () => edited)) return 'the sign of NaN';
    if (await agreeWith(-3, /(hour|day|month)\((\d+)\)/g, before2101)) return 'rounding a time after 2100';
    if (ours === '-Invalid geo string' && (await agreeWith(-3, /exists\(@o\)/g, '0'))) return 'exists clears an error';
    const isHugeRemainder = MAY_BE_HUGE_OR_NAN.test(args.at(-3)) && (await agreeWith(-3, / % /g, ' + '));
    return isHugeRemainder && 'the remainder of a number that has no 64-bit integer';
  }
  if (String(real).includes('INDEXEMPTY') && /\{.*""/.test(args[2])) return 'an empty text after a tag clause';
  if (/^-No such parameter `\w*[^\w`]/.test(real) && /[<>=]\W?\$/.test(args[2])) return 'a malformed comparison';
  const isLongUnion = /\|.*\|/.test(args[2]);
  if (isLongUnion && (await agreeWith(2, STOP_WORD, 'z'))) return 'a stop word in a union';
  const repaired = args[2].replace(MALFORMED_COMPARISON, '@n:[1 2]');
  if (await agreeWith(2, args[2], () => repaired)) return 'a malformed comparison';
  const hasBoth = isLongUnion && (await agreeWith(2, args[2], () => repaired.replace(STOP_WORD, 'z')));
  return hasBoth && 'a malformed comparison and a stop word in a union';
}

async function main() {
  const sides = await Promise.all(['ours', 'redis8'].map((kind) => new Side(kind).start()));
  const agreed = [];
  let failed = 0;
  for (const name of options.only?.split(',') ?? Object.keys(GENERATORS)) {
    const random = seeded(Number(options.seed));
    const counts = {};
    const failures = [];
    for (let i = 0; i < Number(options.commands); i++) {
      const args = GENERATORS[name](random).map(String);
      const protocol = i % 4 === 0 ? 3 : 2;
      const run = (command) => Promise.all(sides.map((side) => side.run(command, protocol)));
      const [ours, real] = await run(args);
      const isEqual = isDeepStrictEqual(ours, real);
      const outcome = isEqual
        ? `equal ${real[0] === '-' ? 'errors' : 'results'}`
        : await departure(args, ours, real, run);
      counts[outcome || 'different'] = (counts[outcome || 'different'] ?? 0) + 1;
      if (isEqual) agreed.push(JSON.stringify([name, protocol, args, real]));
      if (!outcome) failures.push(`${args.join(' ')}\n  ours ${JSON.stringify(ours)}\n  real ${JSON.stringify(real)}`);
    }
    for (const failure of failures.sort((a, b) => a.length - b.length).slice(0, SHOWN_FAILURES)) console.log(failure);
    console.log(name, counts);
    failed += failures.length;
    if (counts[OTHER_SYNTAX_ERROR] > (MAX_OTHER_SYNTAX_ERRORS[name] ?? 0) * Number(options.commands)) {
      console.log(`too many commands have ${OTHER_SYNTAX_ERROR}`);
      failed++;
    }
  }
  if (options.record) writeFileSync(GOLDEN, `${agreed.join('\n')}\n`);
  printSummary(agreed.length, failed);
}

await finish(main, stopAll);
