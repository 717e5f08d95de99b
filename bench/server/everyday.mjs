/** Everyday costs: SET into a full cache, saving and loading JSON strings, and the start of six nodes. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { jsonDocument } from '../../test/support/json-document.mjs';
import { PROJECT } from '../../test/support/launcher.mjs';
import { WORKLOADS } from '../applications/workloads.mjs';
import { fixed, median, significant } from '../numbers.mjs';
import { startSubject, withSubject } from '../shapes/subject.mjs';

const DOCUMENTS = 150_000;
/** The number of runs that extend the code cache (src/server/bundle/loader.ts). */
const CACHING_RUNS = 3;

/** Each figure's title and threshold. */
const ROWS = {
  sets: ['SETs of 200 bytes into a full LRU cache of 40 MB, per second', 'full cache'],
  setCpu: ['CPU time of such a SET, µs'],
  save: ['SAVE of JSON strings of 900 bytes, ms', 'JSON file'],
  saveCpu: ['CPU time of that SAVE, ms'],
  size: ['Size of that file, MB'],
  load: ['Loading that file at the start, ms', 'JSON file'],
  up: ['`up --detach`, ms', 'cluster start'],
  embedded: ['`startCluster({ replicas: 1 })` in a new process, ms', 'cluster start'],
};

/** `servers` has a start function for each server. `baseline` and `release` are optional built checkouts. */
export async function measureEveryday({ servers, baseline, release, rounds, scale }, verdicts) {
  const roots = { ...(baseline && { baseline }), ours: PROJECT, ...(release && { release }) };
  const figures = {
    ...(await fullCache(servers, rounds)),
    ...(await jsonFile(servers, rounds, scale)),
    ...(await mediansOf(roots, rounds > 1 ? CACHING_RUNS : 0, rounds, clusterStart)),
  };
  console.log(`\neveryday costs, ${rounds} rounds; in parentheses: the ratio to valkey or to the release`);
  for (const [name, row] of Object.entries(figures)) {
    const [title, threshold] = ROWS[name];
    const peer = row.valkey ?? row.release;
    const cell = ([kind, value]) => `${kind} ${significant(value)}${peer ? ` (${fixed(value / peer)})` : ''}`;
    const verdict = peer ? verdicts.judge(threshold, title, row.ours / peer) : '';
    console.log(`${title}\n  ${Object.entries(row).map(cell).join('   ')}   ${verdict}`);
  }
  return Object.fromEntries(Object.entries(figures).map(([name, row]) => [ROWS[name][0], row]));
}

/** Measures the subjects in turn. Returns the median of each figure for each subject. */
async function mediansOf(subjects, warmUps, rounds, measure) {
  const kinds = Object.keys(subjects);
  const runs = Object.fromEntries(kinds.map((kind) => [kind, []]));
  for (let round = 0; round < warmUps + rounds; round++)
    for (const kind of kinds) runs[kind].push(await measure(subjects[kind], kind));
  const rowOf = (name) => kinds.map((kind) => [kind, median(runs[kind].slice(warmUps).map((run) => run[name]))]);
  return Object.fromEntries(Object.keys(runs.ours[0]).map((name) => [name, Object.fromEntries(rowOf(name))]));
}

async function withSubjects(servers, config, run) {
  const subjects = {};
  for (const [kind, start] of Object.entries(servers)) subjects[kind] = await startSubject(start, { config });
  return run(subjects).finally(() => Promise.all(Object.values(subjects).map(({ server }) => server.stop('SIGKILL'))));
}

function fullCache(servers, rounds) {
  const { requests } = WORKLOADS.evict; // not scaled, because the first round must fill the cache
  return withSubjects(servers, { maxmemory: '40mb', 'maxmemory-policy': 'allkeys-lru' }, (subjects) =>
    mediansOf(subjects, 1, rounds, async (subject) => {
      const before = await subject.cpuMicros();
      const { perSecond } = await WORKLOADS.evict.run(subject.server, requests);
      return { sets: perSecond, setCpu: ((await subject.cpuMicros()) - before) / requests };
    }),
  );
}

function jsonFile(servers, rounds, scale) {
  const documents = Array.from({ length: Math.round(DOCUMENTS * scale) }, (_, i) => jsonDocument(i));
  return withSubjects(servers, {}, async (subjects) => {
    for (const subject of Object.values(subjects))
      await subject.send(documents.length, (i) => ['SET', `order:${i}`, documents[i]]);
    return mediansOf(subjects, 0, rounds, async (subject, kind) => {
      const { dir } = subject.server;
      const startedAt = performance.now();
      const saveCpu = (await subject.microsOf(() => subject.call('SAVE'))) / 1000;
      const save = performance.now() - startedAt;
      const load = await withSubject(servers[kind], { dir, config: { loglevel: 'notice' } }, async (loaded) => {
        if ((await loaded.call('DBSIZE')) !== documents.length) throw new Error(`${kind} has not loaded every key`);
        return 1000 * /DB loaded from disk: ([\d.]+)/.exec(loaded.server.log())[1];
      });
      return { save, saveCpu, size: statSync(join(dir, 'dump.rdb')).size / 2 ** 20, load };
    });
  });
}

const START_CLUSTER = `
  const startedAt = performance.now();
  require(process.argv[1]).startCluster({ replicas: 1 }).then((cluster) => {
    process.stdout.write(String(performance.now() - startedAt));
    return cluster.close();
  });`;

function clusterStart(root) {
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }; // see start.mjs
  const node = (...args) => execFileSync(process.execPath, args, { env, encoding: 'utf8', stdio: 'pipe' });
  const embedded = Number(node('-e', START_CLUSTER, resolve(root, 'lib/sextet.cjs')));
  const dir = mkdtempSync(join(tmpdir(), 'sextet-bench-'));
  const sextet = (...args) => node(resolve(root, 'bin/sextet.js'), ...args, '--dir', dir);
  try {
    const startedAt = performance.now();
    sextet('up', '--detach', '--port', '0');
    return { up: performance.now() - startedAt, embedded };
  } finally {
    sextet('down');
    rmSync(dir, { recursive: true });
  }
}
