/** The files for CI: the list of known failures, and the JUnit report. */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Refusal } from './problems.mjs';
import { idOf, isProblem, printable } from './report.mjs';

const HEADER = '# Checks of `npm run conformance:cli` that are known not to pass, as "area: check".';

/** Refuses a path before the run, and not after its three minutes. */
export function prepareOutput(path, option) {
  try {
    mkdirSync(dirname(path), { recursive: true });
    if (existsSync(path) && statSync(path).isDirectory()) throw new Error('it is a directory');
    accessSync(existsSync(path) ? path : dirname(path), constants.W_OK);
  } catch (error) {
    throw new Refusal(`${option}: cannot write ${path}: ${error.message}`);
  }
}

/** One check on each line, as `area: check`. Blank lines and lines that start with `#` are ignored, and kept. */
export class KnownFailures {
  /** @type {Set<string>} */
  ids = new Set();
  #path;
  #lines;
  #newline;

  constructor(path, areaNames, { mayBeMissing }) {
    this.#path = path;
    const text = mayBeMissing && !existsSync(path) ? HEADER : this.#read();
    this.#newline = text.includes('\r\n') ? '\r\n' : '\n';
    this.#lines = text.trim() === '' ? [] : text.trimEnd().split(/\r\n|\r|\n/);
    for (const [i, line] of this.#lines.entries()) {
      const id = line.trim(); // also removes a BOM
      if (id === '' || id.startsWith('#')) continue;
      if (!areaNames.some((area) => id.startsWith(`${area}: `)))
        throw new Refusal(`--known-failures: line ${i + 1} of ${path} is not "area: check": ${id.slice(0, 200)}`);
      this.ids.add(id);
    }
  }

  #read() {
    let text;
    try {
      text = readFileSync(this.#path, 'utf8');
    } catch (error) {
      const reason = error.code === 'ENOENT' ? 'it does not exist. Add --update to write it.' : error.message;
      throw new Refusal(`--known-failures: cannot read ${this.#path}: ${reason}`);
    }
    if (text.includes('\0'))
      throw new Refusal(`--known-failures: ${this.#path} is UTF-16 or binary. Save it as UTF-8.`);
    return text;
  }

  /** A line is not judged if its check was skipped, or its area has run no check. */
  compare(results) {
    const areas = new Set(results.filter(({ status }) => status !== 'skipped').map(({ area }) => area));
    const ids = new Set(results.map(idOf));
    const isListed = (result) => this.ids.has(idOf(result));
    return {
      added: results.filter((result) => isProblem(result) && !isListed(result)).map(idOf),
      fixed: results.filter((result) => result.status === 'passed' && isListed(result)).map(idOf),
      unknown: [...this.ids].filter((id) => areas.has(id.split(':')[0]) && !ids.has(id)),
    };
  }

  /** Prints the differences, and writes them to the file if `isUpdate`. Returns whether the file is now right. */
  settle(results, isUpdate) {
    const { added, fixed, unknown } = this.compare(results);
    const list = (title, ids) => ids.length > 0 && console.log(printable(`${title}:\n  ${ids.join('\n  ')}\n`));
    list('New failures', added);
    list('Listed as known failures, but passed', fixed);
    list('Listed as known failures, but there is no such check', unknown);
    const isSame = added.length + fixed.length === 0;
    if (isUpdate) {
      const kept = this.#lines.filter((line) => ![...fixed, ...unknown].includes(line.trim()));
      writeFileSync(this.#path, [...kept, ...added, ''].join(this.#newline));
    }
    const verdict = isSame ? 'lists every failure' : 'differs from this run. --update rewrites it';
    console.log(printable(`${this.#path} ${isUpdate ? 'is updated' : verdict}.`));
    return isSame || isUpdate;
  }
}

const xml = (text) => printable(text).replace(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`);

/** The report agrees with the exit code: a known failure is skipped, and a listed check that passes is a failure. */
function outcomeOf(result, known) {
  const { status, cause, details = '' } = result;
  const isListed = known?.has(idOf(result));
  if (status === 'passed') return isListed ? { tag: 'failure', message: 'listed as a known failure, but passed' } : {};
  if (status === 'skipped') return { tag: 'skipped', message: cause };
  const message = status === 'failed' ? cause : `not run: ${cause}`;
  if (isListed) return { tag: 'skipped', message: `known failure: ${message}`, details };
  return { tag: status === 'failed' ? 'failure' : 'error', message, details };
}

export function writeJUnit(path, results, known) {
  const cases = results.map((result) => ({ area: result.area, name: result.name, ...outcomeOf(result, known) }));
  const totals = (some) => {
    const count = (wanted) => some.filter(({ tag }) => tag === wanted).length;
    return `tests="${some.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}"`;
  };
  const lines = ['<?xml version="1.0" encoding="UTF-8"?>', `<testsuites name="conformance:cli" ${totals(cases)}>`];
  for (const area of new Set(cases.map((one) => one.area))) {
    const own = cases.filter((one) => one.area === area);
    lines.push(`  <testsuite name="${area}" ${totals(own)}>`);
    for (const { name, tag, message, details = '' } of own) {
      const body = tag === undefined ? '' : `<${tag} message="${xml(message)}">${xml(details)}</${tag}>`;
      lines.push(`    <testcase classname="${area}" name="${xml(name)}">${body}</testcase>`);
    }
    lines.push('  </testsuite>');
  }
  writeFileSync(path, [...lines, '</testsuites>', ''].join('\n'));
}
