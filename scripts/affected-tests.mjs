/**
 * Selects the test files that `npm run check` runs for a change.
 *
 * A test is affected when it reaches a changed file through imports, through `dist/` (which it spawns), or by reading
 * it. A change to a basic module affects nearly every test, so tests are ranked by distance and cut off at a budget.
 */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** In units of one in-process test file, which takes about a second. */
const BUDGET = 24;
const costOf = (test) => (/^test\/(e2e|sim|learn)\//.test(test) ? 4 : 1);

const MANUAL_TESTS =
  /^test\/(lint\/(?!style|module-boundary|state-owners|release).*|e2e\/readme|embed\/docs)\.test\.ts$/;
/** These check that the files which the manual names exist. */
const PATH_TESTS = ['test/lint/docs.test.ts', 'test/lint/differences.test.ts'];

/** Dependencies that no import shows: [dependent files, what they run or read]. */
const HIDDEN_DEPENDENCIES = [
  [
    /^test\/e2e\/.*\.test\.ts$/,
    /^(src\/package\/|src\/cli\/main\.ts|bin\/|src\/embed\/public|scripts\/build|package\.json)/,
  ],
  [/^test\/e2e\/learn\/lab\/.*\.test\.ts$/, /^src\/learn\/lab\//],
  [/^test\/lint\/state-owners\.test\.ts$/, /^src\/gossip\//],
  [/^test\/lint\/examples\.test\.ts$/, /^examples\//],
  [/^test\/lint\/(docs|examples|guides|npx|site-links)\.test\.ts$/, /\.md$/],
  [/^test\/embed\/docs\.test\.ts$/, /^src\/embed\/public/],
  [/\.test\.ts$/, /^(vitest\.config\.ts|package-lock\.json|test\/support\/tries\.ts)$/],
];

const SOURCE = /\.([cm]?[jt]s|tsx)$/;
const RELATIVE_IMPORT = /(?:from|import|import\(|require\() ?'(\.[^']+)'/g;
const TYPE_IMPORT = /^(?:import|export) type [^;]+;/gm;

const isTest = (path) => /^test\/(?!(conformance|integration|release)\/).*\.test\.ts$/.test(path);
/** Without SEXTET_BROWSER, these files skip nearly all their tests. */
const needsBrowser = (path) => path.startsWith('test/e2e/learn/lab/') && !process.env.SEXTET_BROWSER;

/** Maps each file to the files that depend on it directly. Readers of data files are found for changed ones only. */
function dependentsOf(files, changed, read) {
  const dependents = new Map(files.map((file) => [file, []]));
  const testData = changed.filter((file) => file.startsWith('test/') && !SOURCE.test(file) && dependents.has(file));
  const pages = changed.filter((file) => file.endsWith('.md') && dependents.has(file));
  for (const file of files.filter((path) => SOURCE.test(path))) {
    const text = read(file).replace(TYPE_IMPORT, '');
    for (const [, specifier] of text.matchAll(RELATIVE_IMPORT)) {
      const path = posix.join(posix.dirname(file), specifier);
      const candidates = [path, path.replace(/\.js$/, '.ts'), path.replace(/\.js$/, '.tsx')];
      dependents.get(candidates.find((candidate) => dependents.has(candidate)))?.push(file);
    }
    if (!file.startsWith('test/')) continue;
    for (const data of testData) if (mentions(text, data)) dependents.get(data).push(file);
    for (const page of pages) if (text.includes(`${posix.basename(page)}'`)) dependents.get(page).push(file);
  }
  for (const [dependent, dependency] of HIDDEN_DEPENDENCIES) {
    const users = files.filter((file) => dependent.test(file));
    for (const file of files) if (dependency.test(file)) dependents.get(file).push(...users);
  }
  return dependents;
}

/** Tests build the paths of their data files at run time, so this looks for the file's name or its directory's. */
function mentions(text, path) {
  const { name, dir } = posix.parse(path);
  const namesDirectory = dir !== 'test' && text.includes(`${posix.basename(dir)}/`);
  return text.includes(`${name}'`) || text.includes(`${name}.`) || namesDirectory;
}

/** Breadth-first search: the number of steps from the nearest changed file to each file that depends on one. */
function distancesFrom(changed, dependents) {
  const distances = new Map(changed.map((file) => [file, 0]));
  for (const [file, distance] of distances) {
    for (const next of dependents.get(file) ?? []) if (!distances.has(next)) distances.set(next, distance + 1);
  }
  return distances;
}

const nameOf = (path) => posix.basename(path).split(/[.-]/)[0];
const wordsOf = (path) => path.replace(/^\w+\/|\..*$/g, '').split(/[/-]/);

/**
 * @param {{ files: string[], changed: string[], deleted: string[] }} change all files of the repository, and those
 *   that differ, as paths from the root with forward slashes
 * @param {string} root
 * @returns {{ selected: string[], deferred: string[] }} the affected tests within the budget, and the others
 */
export function affectedTests({ files, changed, deleted }, root) {
  const read = (file) => readFileSync(join(root, file), 'utf8');
  const distances = distancesFrom(changed, dependentsOf(files, changed, read));
  if (deleted.length > 0) for (const test of PATH_TESTS) if (files.includes(test)) distances.set(test, 0);
  // Most tests reach a command through the whole node, at equal distances. A shared word in the path is a better hint.
  const changedWords = new Set(changed.flatMap(wordsOf));
  const sharedWords = (test) => wordsOf(test).filter((word) => changedWords.has(word)).length;
  // The best hint is the same name, as for the tests of a subcommand, which reach it only through `dist/`.
  const changedNames = new Set(changed.map(nameOf));
  const rank = (test) => distances.get(test) - 3 * sharedWords(test) - (changedNames.has(nameOf(test)) ? 6 : 0);
  // A test of the manual starts a node to try an example, but only the tables that it imports itself are its inputs.
  const isAffected = (path) => isTest(path) && (!MANUAL_TESTS.test(path) || distances.get(path) <= 1);
  const affected = [...distances.keys()].filter(isAffected).sort((a, b) => rank(a) - rank(b) || a.localeCompare(b));

  // The changed tests always run. So do the manual's, which are quick, and take nothing from the budget of the others.
  const selected = affected.filter((test) => distances.get(test) === 0 || MANUAL_TESTS.test(test));
  const deferred = [];
  let cost = selected.reduce((sum, test) => sum + (MANUAL_TESTS.test(test) ? 0 : costOf(test)), 0);
  for (const test of affected.filter((path) => !selected.includes(path))) {
    const fits = !needsBrowser(test) && cost + costOf(test) <= BUDGET;
    (fits ? selected : deferred).push(test);
    if (fits) cost += costOf(test);
  }
  return { selected, deferred };
}
