/**
 * `npm run release`: checks the tools and the tree, runs both halves of `npm run test:release`, and builds the tarball,
 * the wheel, the sdist and the site into build/release. It uploads nothing without --upload.
 *
 *   --check            only checks that a release with the other options can start
 *   --jobs N           parts or workers at a time in the suites. Default: one for each CPU core
 *   --minutes N        also runs `npm run hunt` for this long
 *   --skip STEPS       leaves out some of tests, suites and site, separated by commas. For rehearsals. `tests` is
 *                      `.ci/run`. `suites` is `npm run release:suites`, which is left out together with the tests
 *   --upload npm,pypi  uploads to one or both. A complete build of the same commit is used again
 *   --registry URL     the npm registry. Default: that of npm's configuration
 *   --index URL        the upload address of the Python index. Default: PyPI, or that of twine's configuration
 *
 * A build without tests or suites is uploaded only to a --registry and an --index on this machine.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Missing } from '../apt.mjs';
import { exitWithUsageError, parseCommandLine } from '../command-line.mjs';
import * as build from './artifacts.mjs';
import { newestChange, outdatedFiles, problemWith, readIdentity } from './identity.mjs';
import { findMissing } from './prerequisites.mjs';
import { checkClean, checkJobs, git, ReleaseError, ROOT, run } from './run.mjs';

const CHECKS = ['tests', 'suites'];
const ADDRESS_OPTIONS = { npm: 'registry', pypi: 'index' };
const LOOPBACK = ['127.0.0.1', 'localhost', '[::1]'];
const ALTERNATIVES = `To release from any machine, start the workflow: gh workflow run release.yml -f publish=true
To rehearse without Linux and the real servers: npm run release -- --skip tests
docs/internals/RELEASING.md describes both.`;

function readOptions() {
  const text = { type: 'string' };
  const options = {
    check: { type: 'boolean' },
    jobs: text,
    minutes: text,
    skip: text,
    upload: text,
    registry: text,
    index: text,
  };
  const { values } = parseCommandLine(import.meta.filename, { options });
  const list = (name, known) => {
    const items = [...new Set(values[name]?.split(','))];
    if (items.some((item) => !known.includes(item))) exitWithUsageError(`--${name} takes some of ${known.join(', ')}`);
    return items;
  };
  const [skipped, targets] = [list('skip', [...CHECKS, 'site']), list('upload', Object.keys(ADDRESS_OPTIONS))];
  if (skipped.includes('tests') && !skipped.includes('suites')) skipped.push('suites');
  if (values.minutes !== undefined && !/^[1-9]\d{0,4}$/.test(values.minutes))
    exitWithUsageError('--minutes must be a whole number from 1 to 99999');
  checkJobs(values.jobs);
  if (values.jobs !== undefined && skipped.includes('suites')) exitWithUsageError('--jobs needs the suites');
  for (const [target, name] of Object.entries(ADDRESS_OPTIONS)) {
    const address = values[name];
    if (address !== undefined && !targets.includes(target)) exitWithUsageError(`--${name} needs --upload ${target}`);
    if (address !== undefined && !(URL.canParse(address) && /^https?:/.test(address)))
      exitWithUsageError(`--${name} must be an HTTP or HTTPS URL`);
    const isLocal = address !== undefined && LOOPBACK.includes(new URL(address).hostname);
    if (targets.includes(target) && !isLocal && skipped.some((step) => CHECKS.includes(step)))
      exitWithUsageError(`Without tests or suites, --upload ${target} needs a --${name} on this machine`);
  }
  return { ...values, skipped, targets };
}

/** Returns the commit. */
function checkTree(identity, targets) {
  const { version } = identity;
  const problem = problemWith(identity);
  if (problem !== null) throw new ReleaseError(`in package.json, ${problem}.`);
  checkClean();
  const outdated = outdatedFiles(ROOT, identity).map(([path]) => path);
  if (outdated.length > 0)
    throw new ReleaseError(`package.json does not match ${outdated.join(', ')}. Run "npm run release:prepare".`);
  if (newestChange(ROOT) !== version) {
    const advice = 'Describe the changes under "Unreleased", and run "npm run release:prepare -- --version NEW".';
    throw new ReleaseError(`CHANGELOG.md starts with "${newestChange(ROOT)}" instead of ${version}. ${advice}`);
  }
  const commit = git('rev-parse', 'HEAD');
  const tag = `v${version}`;
  if (git('tag', '--list', tag) !== '' && git('rev-parse', `${tag}^{commit}`) !== commit)
    throw new ReleaseError(`the tag ${tag} names another commit. Run "npm run release:prepare -- --version NEW".`);
  const target = targets.find((name) => identity[name] === null);
  if (target !== undefined)
    throw new ReleaseError(`the package has no name on ${target}. Run "npm run release:prepare -- --${target} NAME".`);
  return commit;
}

function stepsOf({ jobs, minutes }) {
  return {
    // The options keep `ignore-scripts` in an .npmrc and NODE_ENV=production from changing what is built.
    install: () => {
      run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund']);
      run('npm', ['run', 'prepare']);
    },
    tests: () => run('bash', ['.ci/run'], { env: { ...process.env, SEXTET_SKIP_INSTALL: '1' } }),
    suites: () => run(process.execPath, ['scripts/run-parts.mjs', '--release', ...(jobs ? ['--jobs', jobs] : [])]),
    ...(minutes && { hunt: () => run('npm', ['run', 'hunt', '--', '--minutes', minutes]) }),
    tarball: build.buildTarball,
    'wheel and sdist': build.buildPythonPackages,
    site: build.buildSite,
  };
}

function buildAll(identity, commit, options) {
  const { skipped, minutes = '0' } = options;
  // Files that an earlier build has left must not be packed.
  for (const dir of [build.OUT, join(ROOT, 'dist'), join(ROOT, 'lib')]) rmSync(dir, { recursive: true, force: true });
  mkdirSync(build.OUT, { recursive: true });
  for (const [name, step] of Object.entries(stepsOf(options))) {
    console.log(`\n== ${name}${skipped.includes(name) ? ': skipped' : ''}`);
    if (!skipped.includes(name)) step(identity);
    checkClean();
  }
  if (git('rev-parse', 'HEAD') !== commit) throw new ReleaseError('another commit was checked out during the build.');
  build.finishBuild({ commit, skipped, minutes });
}

const UPLOADS = {
  npm({ npm, version }, { registry }) {
    // A registry that npm's configuration names for the scope would win over --registry.
    const scopes = ['', ...(npm.startsWith('@') ? [`${npm.split('/')[0]}:`] : [])];
    const flags = registry === undefined ? [] : scopes.map((scope) => `--${scope}registry=${registry}`);
    build.publishTarball(`${npm}@${version}`, flags);
  },
  // PyPI accepts an identical file again. --skip-existing would also hide a different file of the same name.
  pypi(_, { index }) {
    const flags = index === undefined ? [] : ['--repository-url', index];
    const files = build.pathsOf(build.PYTHON_PACKAGES);
    build.runPythonTool(['twine', 'upload', '--disable-progress-bar', ...flags, ...files]);
  },
};

function upload(identity, options) {
  for (const target of options.targets) {
    console.log(`\n== upload to ${target}`);
    try {
      UPLOADS[target](identity, options);
    } catch (error) {
      error.message += '\nIf the fix needs no new commit, repeat this command. It continues with the same files.';
      throw error;
    }
  }
}

function canReuseBuild(commit, { skipped, minutes }) {
  const earlier = build.findBuild();
  if (earlier?.commit !== commit || !earlier.skipped.every((step) => skipped.includes(step))) return false;
  if (minutes !== undefined && Number(minutes) > Number(earlier.minutes)) {
    const advice = `Leave out --minutes, or run "npm run release -- --minutes ${minutes}" first.`;
    const hunt = earlier.minutes === '0' ? 'no hunt' : `a hunt with --minutes ${earlier.minutes}`;
    throw new ReleaseError(`the files in build/release had ${hunt}. ${advice}`);
  }
  // A new build would delete the owner's files, and upload others than those that the owner has inspected.
  const changed = build.changedFiles();
  if (changed.length === 0) return true;
  const advice = 'Undo that, or run "npm run release" to build again.';
  throw new ReleaseError(`these files in build/release differ from the build: ${changed.join(', ')}. ${advice}`);
}

/** Reports all missing tools together with a problem of the tree, so that the owner can fix them in one go. */
function checkAll(identity, options) {
  const { skipped, targets } = options;
  const problems = [];
  let [commit, isBuilt] = [null, false];
  try {
    commit = checkTree(identity, targets);
    isBuilt = targets.length > 0 && canReuseBuild(commit, options);
  } catch (error) {
    if (!(error instanceof ReleaseError)) throw error;
    problems.push(error.message);
  }
  const steps = isBuilt ? [] : Object.keys(stepsOf(options)).filter((step) => !skipped.includes(step));
  const missing = findMissing([...steps, ...targets]);
  if (missing.length > 0) problems.unshift(['this machine lacks:', ...missing, ALTERNATIVES].join('\n'));
  if (problems.length > 0) throw new ReleaseError(problems.join('\n\nAlso, '));
  return { commit, isBuilt };
}

function release(options) {
  const { skipped, targets } = options;
  const identity = readIdentity(ROOT);
  const { commit, isBuilt } = checkAll(identity, options);
  if (options.check) return console.log(`The tools and the tree are ready for sextet ${identity.version}.`);
  if (isBuilt) console.log('Using the files in build/release, which are from this commit and unchanged.');
  else buildAll(identity, commit, options);
  upload(identity, options);
  console.log(`\nsextet ${identity.version}, from commit ${commit.slice(0, 8)}, is in build/release:\n`);
  console.log(readFileSync(join(build.OUT, build.CHECKSUMS), 'utf8'));
  if (!isBuilt && skipped.length > 0) console.log(`Skipped: ${skipped.join(', ')}.`);
  const names = targets.map((target) => `${identity[target]} to ${target}`);
  console.log(names.length === 0 ? 'Nothing was uploaded.' : `Uploaded ${names.join(' and ')}.`);
}

try {
  release(readOptions());
} catch (error) {
  console.error(error instanceof ReleaseError || error instanceof Missing ? `release: ${error.message}` : error);
  process.exitCode = 1;
}
