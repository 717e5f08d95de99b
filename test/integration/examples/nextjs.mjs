/** Runs `examples/nextjs` in Next.js: a production build, then the development server with a reload and a restart. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectSame } from '../../support/checks.mjs';
import { freePort } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { run } from '../installed.mjs';

const NEXT = 'node_modules/next/dist/bin/next';
const SEXTET = 'node_modules/sextet/bin/sextet.js';
const variables = { REDIS_URL: '', NEXT_TELEMETRY_DISABLED: '1', NEXT_IGNORE_INCORRECT_LOCKFILE: '1' };
const LIMIT_MS = 300_000;

/** Next.js would otherwise ask the registry for a newer version of itself. */
function disableUpgradeCheck(app) {
  writeFileSync(join(app, 'next.config.js'), 'export default { experimental: { agentUpgrade: false } };');
}

/** Calls `use` with a function that requests the route. */
async function withNext(app, args, use) {
  const port = await freePort();
  const options = { cwd: app, env: { ...process.env, ...variables }, timeout: LIMIT_MS };
  const child = spawn(process.execPath, [...args, '--hostname', '127.0.0.1', '--port', String(port)], options);
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes));
  try {
    await until(() => output.includes('Ready in'), { describe: () => output });
    await use(async () => {
      const response = await fetch(`http://127.0.0.1:${port}/api/visits`);
      expect(response.ok, `status ${response.status}\n${output}`);
      return response.json();
    });
  } finally {
    child.kill();
    await closed;
  }
}

export async function nextjsProduction(app) {
  disableUpgradeCheck(app);
  await run(app, 'npm', ['run', 'build'], { variables });
  await withNext(app, [SEXTET, 'exec', '--', process.execPath, NEXT, 'start'], async (visit) => {
    for (const visits of [1, 2]) expectSame(await visit(), { visits }, 'the response');
  });
  expect(!existsSync(join(app, '.sextet')), 'a development server was started');
}

export async function nextjsDevelopment(app) {
  disableUpgradeCheck(app);
  const route = join(app, 'app/api/visits/route.js');
  const down = () => run(app, process.execPath, [SEXTET, 'down']);
  let count = 0;
  await withNext(app, [NEXT, 'dev'], async (visit) => {
    expectSame(await visit(), { visits: 1 }, 'the first response');
    writeFileSync(route, readFileSync(route, 'utf8').replace('visits:', 'reloaded:'));
    count = await until(async () => (await visit()).reloaded);
    expect(count > 1, 'the reload lost the data');
  });
  await down();
  await withNext(app, [NEXT, 'dev'], async (visit) =>
    expectSame(await visit(), { reloaded: count + 1 }, 'the response after a restart'),
  );
  await down();
}
