/**
 * The search for leaks on published packages: `node test/integration/leaks/run.mjs`. It must separate the versions
 * before and after a fix, stay quiet on programs that clean up, and count the same growth as redis-server's INFO.
 *
 * `--only` selects `pairs`, `correct` or `rq`. `--cases N --seed S` selects N programs of each.
 */
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import sextet from '../../../lib/sextet.cjs';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { expect, expectSame } from '../../support/checks.mjs';
import { PROJECT, withServer } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { installWheel, run } from '../installed.mjs';
import { fetchForNode } from '../packages/install.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { CORRECT, PAIRS } from './programs.mjs';

const PACKAGES = join(PROJECT, 'build/packages/leaks');
const NO_LEAK = 'found no leak';
const load = createRequire(join(PACKAGES, 'package.json'));
const localPath = (name) => join(import.meta.dirname, name);

async function withProgram(start, port, use) {
  const cleanups = [];
  try {
    const step = await start({ port, load, atEnd: (cleanup) => cleanups.push(cleanup) });
    return await use(() => step(randomUUID()));
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

async function reportOf(start, isCluster = false) {
  const target = await (isCluster ? sextet.startCluster() : sextet.startServer());
  const search = (step) => sextet.explore(target, step, { leaks: true, timeoutMs: 60_000 }).catch((error) => error);
  const { text, message } = await withProgram(start, (target.nodes?.[0] ?? target).port, search).finally(() =>
    target.close(),
  );
  return text ?? message;
}

function expectReport(report, text) {
  expect(report.includes(text), `expected "${text}" in:\n${report}`);
  return report.split('\n').find((line) => line.includes(text));
}

/** The keys and subscriptions that runs 13 to 30 have added. */
function reportedGain(report) {
  const rows = [...report.matchAll(/^(?:Keys|Subscriptions).*: (\d+), \d+, \d+, (\d+)$/gm)];
  return rows.reduce((sum, [, first, last]) => sum + (last - first), 0);
}

function gainOnRedis(start) {
  return withServer({ kind: 'real' }, ({ port }) =>
    withProgram(start, port, async (step) => {
      const totalAfter = async (runs) => {
        for (let i = 0; i < runs; i++) await step();
        const client = new Redis(port, '127.0.0.1');
        const info = await client.info().finally(() => client.disconnect());
        const sum = (pattern) => [...info.matchAll(pattern)].reduce((total, [, n]) => total + Number(n), 0);
        return sum(/(?::keys=|^pubsub\w*_(?:channels|patterns):)(\d+)/gm) - sum(/,expires=(\d+)/g);
      };
      const first = await totalAfter(12);
      return (await totalAfter(18)) - first;
    }),
  );
}

async function pairs(checks, _, slice) {
  fetchForNode();
  fetchPackages(PACKAGES, ['package.json', 'package-lock.json'].map(localPath), NPM_CALL);
  for (const { before, after, leak, start, isCluster } of sliceOf(PAIRS, slice))
    for (const version of [before, after])
      await checks.check(`${version} ${version === before ? 'leaks' : 'is fixed'}`, async () => {
        const startVersion = (context) => start(context, load(version));
        const report = await reportOf(startVersion, isCluster);
        if (!isCluster) expectSame(reportedGain(report), await gainOnRedis(startVersion), `Redis differs:\n${report}`);
        return expectReport(report, version === before ? leak : NO_LEAK);
      });
}

async function correct(checks, _, slice) {
  fetchForNode();
  for (const [name, start] of sliceOf(Object.entries(CORRECT), slice))
    await checks.check(name, async () => expectReport(await reportOf(start), NO_LEAK));
}

async function rq(checks, dir) {
  await installWheel(dir);
  for (const [version, text] of Object.entries({ '1.10.0': '(rq:job:*)', '1.10.1': NO_LEAK })) {
    const variables = { PYTHONPATH: join(PROJECT, `build/packages/leaks-rq-${version}`) };
    fetchPackages(variables.PYTHONPATH, [], `python3 -m pip install --quiet --no-deps --target . rq==${version}`);
    await checks.check(`rq ${version}`, async () =>
      expectReport(await run(dir, join(dir, 'venv/bin/python'), [localPath('rq_jobs.py')], { variables }), text),
    );
  }
}

await runSuites('leaks', ['redis-server', 'python3'], {
  pairs,
  correct,
  rq: (checks) => withTempDir((dir) => rq(checks, dir)),
});
