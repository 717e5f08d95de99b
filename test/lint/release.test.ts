/** Checks the version, the published names and the refusals of a release. The part `release` rehearses a whole one. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { listPages } from '../../scripts/manual.mjs';
import { pathOf } from '../../scripts/apt.mjs';
import { newestChange, outdatedFiles, problemWith, readIdentity } from '../../scripts/release/identity.mjs';
import { PROJECT } from '../support/programs.mjs';

const FILES = 'scripts docs package.json package-lock.json README.md CHANGELOG.md python/pyproject.toml src/base';
const identity = readIdentity(PROJECT);

/** A repository with the files that a release checks first. It has version 7.0.0, and no published names. */
function repository() {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-release-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  for (const path of FILES.split(' ')) cpSync(join(PROJECT, path), join(dir, path), { recursive: true });
  const write = (path, text) => writeFileSync(join(dir, path), text);
  for (const [path, text] of outdatedFiles(dir, { version: '7.0.0', npm: null, pypi: null })) write(path, text);
  write('CHANGELOG.md', '# Changelog\n\n## 7.0.0\n');
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  const git = (...args) => execFileSync('git', [...author, ...args], { cwd: dir, stdio: 'pipe' });
  const commit = () => {
    git('add', '-A');
    git('commit', '-m', 'Change');
  };
  git('init');
  commit();
  const run = (script, ...args) =>
    spawnSync(process.execPath, [`scripts/release/${script}.mjs`, ...args], { cwd: dir, encoding: 'utf8' });
  return { dir, git, commit, write, run, read: (path) => readFileSync(join(dir, path), 'utf8') };
}

test('every file has the version and the names of package.json (run `npm run release:prepare`)', () => {
  expect(problemWith(identity)).toBeNull();
  expect(outdatedFiles(PROJECT, identity).map(([path]) => path)).toEqual([]);
  expect(['Unreleased', identity.version]).toContain(newestChange(PROJECT));
});

describe('release:prepare', () => {
  test('changes every install line, also when a name changes again', () => {
    const { dir, run, read } = repository();
    expect(run('prepare', '--npm', 'first-name', '--pypi', 'first-name').status).toBe(0);
    expect(run('prepare', '--npm', '@acme/redis.js', '--pypi', 'acme-redis').status).toBe(0);
    const pages = listPages(dir).filter((path) => !path.endsWith('/RELEASING.md'));
    const manual = ['README.md', ...pages].map(read).join('');
    expect(manual.match(/.*(\.tgz|\.whl|npm pack\b|not published on|first-name|pytest.sextet-).*/g)).toBeNull();
    expect(manual).toContain('`yarn add -D sextet@npm:@acme/redis.js`');
    expect(manual).toContain('pip install -r requirements.txt acme-redis\n');
    expect(read('python/pyproject.toml')).toContain('name = "acme-redis"');
  });

  test('gives the section "Unreleased" the new version', () => {
    const { run, read, write } = repository();
    write('CHANGELOG.md', '## Unreleased\n\n## 7.0.0\n');
    expect(run('prepare', '--version', '7.0.0').stderr).toContain('already has a section 7.0.0');
    expect(run('prepare', '--version', '7.1.0').status).toBe(0);
    expect(read('CHANGELOG.md')).toBe('## 7.1.0\n\n## 7.0.0\n');
    expect(read('src/base/version.ts')).toContain("SEXTET_VERSION = '7.1.0'");
    expect(read('README.md')).toContain('../sextet/sextet-7.1.0.tgz');
  });

  test.each([
    [{ npm: 'sextet' }, 'belongs to another project'],
    [{ npm: 'Acme Redis' }, 'is not an npm package name'],
    [{ pypi: 'a"b' }, 'is not a normalized Python project name'],
    [{ version: '1.2' }, 'is not a version'],
  ])('refuses %j', (change, reason) => expect(problemWith({ ...identity, ...change })).toContain(reason));
});

describe('a release is refused before it builds', () => {
  const LOCAL = ['--upload', 'npm', '--registry', 'http://127.0.0.1:1/'];
  const committed = (path, text) => (repo) => {
    repo.write(path, text);
    repo.commit();
  };
  const afterTag = (repo) => {
    repo.git('tag', 'v7.0.0');
    committed('notes.txt', '')(repo);
  };

  const unchanged = () => {};

  test.each([
    ['with an untracked file', (repo) => repo.write('notes.txt', ''), [], 'the tree has changes'],
    ['with a second version', committed('src/base/version.ts', "SEXTET_VERSION = '1.0.0'"), [], 'match src/base'],
    ['with unreleased changes', committed('CHANGELOG.md', '## Unreleased\n'), [], 'starts with "Unreleased"'],
    ['if its tag is elsewhere', afterTag, [], 'v7.0.0 names another commit'],
    ['without a name to upload', unchanged, LOCAL, 'has no name on npm'],
    ['to publish without the suites', unchanged, ['--skip', 'suites', '--upload', 'npm'], 'needs a --registry'],
    ['to publish without the tests', unchanged, ['--skip', 'tests', '--upload', 'pypi'], 'needs a --index on this'],
    ['with too many jobs', unchanged, ['--jobs', '13'], 'from 1 to 12'],
    ['with an unused address', unchanged, LOCAL.slice(2), '--registry needs --upload npm'],
  ])('%s', (_, change, options, message) => {
    const repo = repository();
    change(repo);
    const { status, stderr } = repo.run('release', ...options);
    expect(stderr).toContain(message);
    expect(status).not.toBe(0);
    expect(existsSync(join(repo.dir, 'build'))).toBe(false);
  });
});

describe.skipIf(process.platform === 'win32')('the check of the tools', () => {
  /** Runs a release on a simulated platform, whose PATH has only git, npm, tar and a Python of this version. */
  function releaseOn(platform, python, ...args) {
    const { dir, write } = repository();
    const PATH = join(dir, '.git/bin');
    mkdirSync(PATH);
    for (const name of ['git', 'npm', 'tar']) symlinkSync(pathOf(name), join(PATH, name));
    for (const name of ['python3', 'apt-get'])
      writeFileSync(join(PATH, name), `#!/bin/sh\necho ${python}\n`, { mode: 0o755 });
    write('.git/os.cjs', `Object.defineProperty(process, 'platform', { value: '${platform}' });`);
    const command = ['-r', './.git/os.cjs', 'scripts/release/release.mjs', ...args];
    const result = spawnSync(process.execPath, command, { cwd: dir, env: { PATH }, encoding: 'utf8' });
    expect(existsSync(join(dir, 'build'))).toBe(false);
    return result;
  }

  test('lists everything that is missing, with its remedy', () => {
    const { status, stderr } = releaseOn('linux', '3.9.6');
    expect(stderr).toMatch(/Python 3.*install redis-server.*micromamba.*install tcl-tls/s);
    expect(status).toBe(1);
  });

  test('points the owner of a Mac to the workflow, and to a rehearsal that it accepts', () => {
    const { stderr } = releaseOn('darwin', '3.9.6');
    expect(stderr).toMatch(/Debian 12.*x86-64.*brew install python.*gh workflow run release.yml/s);
    expect(stderr).not.toContain('micromamba');
    const rehearsal = /npm run release -- (.*)/.exec(stderr)[1].split(' ');
    expect(releaseOn('darwin', '3.13.0', '--check', ...rehearsal)).toMatchObject({ status: 0, stderr: '' });
  });
});

describe('an upload of an earlier build', () => {
  const UPLOAD = ['--skip', 'tests', '--upload', 'npm', '--registry', 'http://127.0.0.1:1/'];

  function built() {
    const repo = repository();
    const { dir, git, commit, run, write } = repo;
    run('prepare', '--npm', 'acme');
    write('.gitignore', 'build');
    commit();
    // The site has been unpacked for a look.
    mkdirSync(join(dir, 'build/release/site'), { recursive: true });
    mkdirSync(join(dir, 'build/package'));
    write('build/package/package.json', '{ "name": "acme", "version": "7.0.0" }');
    const tarball = execFileSync('tar', ['-czf', '-', 'package'], { cwd: join(dir, 'build') });
    write('build/release/acme-7.0.0.tgz', tarball);
    write('build/release/SHA256SUMS', `${createHash('sha256').update(tarball).digest('hex')}  acme-7.0.0.tgz\n`);
    const record = { commit: `${git('rev-parse', 'HEAD')}`.trim(), skipped: [], minutes: '1' };
    write('build/release/release.json', JSON.stringify(record));
    return repo;
  }

  const workflow = readFileSync(join(PROJECT, '.github/workflows/release.yml'), 'utf8');
  const [, publishStep] = /name: Publish unless.*?run: \|(.*?) env:/s.exec(workflow);

  const withEachPublisher = test.skipIf(process.platform === 'win32').each([
    ['the script', 'node scripts/release/release.mjs --upload npm --registry "$npm_config_registry"'],
    ['the workflow', `cd build/release ${publishStep}`],
  ]);

  /** The registry stores each upload, answers it with `status`, and hides it from the first `hiddenLookups`. */
  async function withRegistry(command, { status, hiddenLookups = 0 }) {
    const { dir, write } = built();
    const [uploads, lookups] = [[], []];
    const server = createServer(async (request, response) => {
      if (request.method === 'PUT') {
        uploads.push(await json(request));
        return response.writeHead(status).end('{}');
      }
      const isListed = uploads.length > 0 && lookups.push(request.url) > hiddenLookups;
      response.writeHead(isListed ? 200 : 404).end(JSON.stringify(isListed ? uploads[0] : {}));
    }).listen(0, '127.0.0.1');
    onTestFinished(() => server.close());
    await once(server, 'listening');
    const address = `//127.0.0.1:${server.address().port}/`;
    write('build/.npmrc', `${address}:_authToken=any\nfetch-retries=0\nupdate-notifier=false\nnoproxy=127.0.0.1\n`);
    const env = { PATH: process.env.PATH, HOME: join(dir, 'build'), npm_config_registry: `http:${address}` };
    const upload = () =>
      new Promise((resolve) => {
        execFile('bash', ['-ec', command], { cwd: dir, env }, (error, out, err) =>
          resolve(`${error?.code ?? 0} ${out}${err}`),
        );
      });
    return { upload, uploads, lookups };
  }

  withEachPublisher('by %s resumes if npm has the same tarball, and only then', async (_, command) => {
    const { upload, uploads } = await withRegistry(command, { status: 504 });
    expect(await upload()).toMatch(/^1 .*E504/s);
    expect(await upload()).toMatch(/^0 .*already has this tarball/s);
    uploads[0].versions['7.0.0'].dist.integrity = 'sha512-other';
    expect(await upload()).toMatch(/^1 .*a different tarball/s);
    expect(uploads).toHaveLength(1);
  });

  withEachPublisher('by %s ends only when npm has scanned the version and lists it', async (_, command) => {
    const { upload, lookups } = await withRegistry(command, { status: 200, hiddenLookups: 1 });
    expect(await upload()).toMatch(/^0 /);
    expect(lookups).toHaveLength(2);
  });

  test('is refused if --minutes asks for a longer hunt', () => {
    const { stderr } = built().run('release', '--minutes', '60', ...UPLOAD.slice(2));
    expect(stderr).toContain('had a hunt with --minutes 1. ');
  });

  test.each(['acme-7.0.0.tgz', 'acme-7.0.0.tgz.asc'])(
    'is refused after %s was written, and keeps the files',
    (name) => {
      const { read, run, write } = built();
      write(`build/release/${name}`, 'changed');
      expect(run('release', ...UPLOAD).stderr).toContain(`differ from the build: ${name}. `);
      expect(read(`build/release/${name}`)).toBe('changed');
    },
  );
});
