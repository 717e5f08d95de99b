/**
 * Rehearses a release: `node --import tsx test/release/rehearsal/run.mjs`.
 *
 * A copy of the project gets other names and a new version, and is uploaded to registries on loopback. Empty projects
 * then install it with the lines of its own manual, and run the manual's examples. `--only` selects `npm`, `pypi` or
 * `site`.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { endRuns } from '../../support/harness.mjs';
import { expectPassed, fetchPinned, pinnedWheels, run } from '../../integration/installed.mjs';
import { runSuites } from '../../support/suites.mjs';
import { checkPackages, checkSite, checkUpload } from './archives.mjs';
import { withRegistries } from './registries.mjs';

const [VERSION, NPM_NAME, PYPI_NAME] = ['9.8.7', '@acme/redis-for-tests', 'acme-redis-for-tests'];
const AUTHOR = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];

const blocksOf = (page, language) => page.match(new RegExp(`(?<=^\`\`\`${language}\\n).*?(?=^\`\`\`$)`, 'gms'));
const commandsOf = (page) => blocksOf(page, 'sh').flatMap((block) => block.trim().split(/ *(?:#.*)?(?:\n|$)/));
const shell = (cwd, command, variables) => run(cwd, 'sh', ['-c', command], { variables });

/** Copies the project's files, including changes that are not committed, and prepares a release there. */
async function prepareCopy(dir) {
  const copy = join(dir, 'sextet');
  const paths = (await run(PROJECT, 'git', ['ls-files', '-co', '--exclude-standard'])).trim().split('\n');
  for (const path of paths) if (existsSync(join(PROJECT, path))) cpSync(join(PROJECT, path), join(copy, path));
  const changelog = readFileSync(join(copy, 'CHANGELOG.md'), 'utf8');
  writeFileSync(join(copy, 'CHANGELOG.md'), changelog.replace(/^## .*/m, '## Unreleased'));
  await shell(copy, `npm run -s release:prepare -- --version ${VERSION} --npm ${NPM_NAME} --pypi ${PYPI_NAME}`);
  await shell(copy, `git init -q && git add -A && git ${AUTHOR.join(' ')} commit -qm Release`);
  return copy;
}

/** Runs `use` after the target's package has been uploaded. It gets a function that reads a page of the manual. */
function withRelease(checks, target, use) {
  return withTempDir((dir) =>
    withRegistries(dir, async ({ registry, index }) => {
      const copy = await prepareCopy(dir);
      const config = join(dir, 'npmrc');
      writeFileSync(config, `@acme:registry=${registry}\n${registry.slice('http:'.length)}:_authToken=any\n`);
      const variables = { npm_config_globalconfig: config, TWINE_USERNAME: 'any', TWINE_PASSWORD: 'any' };
      const address = target === 'npm' ? `--registry ${registry}` : `--index ${index}`;
      // With these settings, a plain `npm ci` installs no tools and builds nothing.
      const owner = { ...variables, npm_config_ignore_scripts: 'true', NODE_ENV: 'production' };
      const release = (flags) => shell(copy, `npm run -s release -- --skip tests,site ${flags}`, owner);
      const isListed = async () =>
        (await fetch(target === 'npm' ? registry + NPM_NAME : `${index}simple/${PYPI_NAME}/`)).ok;
      await checks.check('the release builds three packages with their checksums, and uploads nothing', async () => {
        await release('');
        const verified = await shell(join(copy, 'build/release'), 'sha256sum --check SHA256SUMS');
        expect(verified.match(new RegExp(`-${VERSION}.*: OK`, 'g')).length === 3, verified);
        expect(!(await isListed()), 'the package is in the registry');
      });
      await checks.check(`--upload ${target} sends the same files`, async () => {
        const text = await release(`--upload ${target} ${address}`);
        expect(text.includes('Using the files in build/release') && (await isListed()), text);
      });
      await checkPackages(checks, copy);
      if (target === 'npm') await checkUpload(checks, copy, join(dir, 'npm-storage', NPM_NAME));
      await use({ dir, index, variables, read: (page) => readFileSync(join(copy, page), 'utf8') });
    }),
  );
}

function emptyProject(dir, name) {
  mkdirSync(join(dir, name));
  writeFileSync(join(dir, name, 'package.json'), '{ "scripts": { "test": "echo $REDIS_URL" } }');
  return join(dir, name);
}

async function installFromNpm(checks, { dir, variables, read }) {
  const { devDependencies } = JSON.parse(read('package.json'));
  const [app, commands] = [emptyProject(dir, 'app'), commandsOf(read('README.md'))];
  const inApp = (command, more) => shell(app, command, { ...variables, ...more });
  const runExample = (cwd, source) => {
    writeFileSync(join(cwd, 'example.mjs'), source);
    return run(cwd, process.execPath, ['example.mjs']);
  };
  await checks.check("the README's line installs the package by name", async () => {
    const install = commands.find((command) => command.startsWith('npm install'));
    expectSame(install, `npm install --save-dev sextet@npm:${NPM_NAME}`, 'the line');
    await inApp(`${install} && npm install --no-audit ioredis@${devDependencies.ioredis}`);
    expectSame(await inApp('npx --no-install sextet --version'), `sextet ${VERSION}\n`, 'the version');
    return install;
  });
  await checks.check("the README's programs run", async () => {
    const outputs = [];
    for (const source of blocksOf(read('README.md'), 'js')) outputs.push((await runExample(app, source)).trim());
    expect(outputs.includes('The replica took over and kept the key.'), outputs.join('\n'));
    return outputs.join(' ');
  });
  await checks.check("the README's commands run", async () => {
    expect(
      (await inApp(commands.find((command) => command.startsWith('npx sextet exec')))).includes('redis://'),
      'exec',
    );
    const cluster = commands.filter((command) => /^npx sextet (up|cli|status|doctor|down)/.test(command));
    expect(cluster.length === 5, cluster.join('\n'));
    try {
      await inApp(cluster[0], { SEXTET_PORT: '0' });
      const [{ port }] = JSON.parse(readFileSync(join(app, 'sextet-data/cluster.json'), 'utf8')).members;
      const info = await inApp(`npx sextet cli -p ${port} info server`);
      expect(info.includes(`sextet_version:${VERSION}`), info);
      for (const command of cluster.slice(1, -1)) await inApp(command.replace('7000', port));
    } finally {
      await inApp(cluster.at(-1));
    }
  });
  await checks.check('without the alias, the package works under its own name', async () => {
    const direct = emptyProject(dir, 'direct');
    await shell(direct, `npm install --no-audit ${NPM_NAME}`, variables);
    // A bundler moves sextet/dev out of its package, which it must then find by name.
    cpSync(join(direct, 'node_modules', NPM_NAME, 'lib/dev.cjs'), join(direct, 'bundled.cjs'));
    const source = `import { startServer } from '${NPM_NAME}';
      import { redisUrl } from './bundled.cjs';
      const server = await startServer();
      console.log(await server.command('PING'), await redisUrl());
      await server.close();`;
    const text = await runExample(direct, source);
    await shell(direct, 'npx --no-install sextet down --dir .sextet');
    expect(text.includes('PONG redis://'), text);
  });
}

async function installFromIndex(checks, { dir, index, read }) {
  const [app, page] = [emptyProject(dir, 'app'), read('docs/testing/PYTEST.md')];
  const PATH = `${join(app, 'venv/bin')}:${process.env.PATH}`;
  await checks.check("the manual's line installs the wheel by name", async () => {
    const install = commandsOf(page).find((command) => command.startsWith('pip install'));
    expectSame(install, `pip install '${PYPI_NAME}[nodejs]'`, 'the line');
    await shell(app, 'python3 -m venv venv');
    const dependencies = [pinnedWheels(), fetchPinned('packaging', 'download')];
    const sources = { PIP_INDEX_URL: `${index}simple/`, PIP_FIND_LINKS: dependencies.join(' ') };
    await shell(app, `${install} --no-compile`, { PATH, ...sources });
    expectSame(await shell(app, 'sextet --version', { PATH }), `sextet ${VERSION}\n`, 'the version');
    return install;
  });
  await checks.check("the manual's first tests pass", async () => {
    const [source] = blocksOf(page, 'python');
    writeFileSync(join(app, 'test_first.py'), `import pytest\nimport redis\n\n\n${source}`);
    return expectPassed(await shell(app, 'pytest -q', { PATH }), source.match(/^def test_/gm).length);
  });
}

async function releaseSite(checks, dir) {
  const copy = await prepareCopy(dir);
  await shell(copy, 'npm run -s release -- --skip tests');
  await checkSite(checks, copy);
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('release', ['python3', 'git'], {
  npm: (checks) => withRelease(checks, 'npm', (release) => installFromNpm(checks, release)),
  pypi: (checks) => withRelease(checks, 'pypi', (release) => installFromIndex(checks, release)),
  site: (checks) => withTempDir((dir) => releaseSite(checks, dir)),
});
