/**
 * Compares the REST endpoint of a server with forwarder.mjs in front of redis-server, under wrk with 50 connections.
 * The forwarder's CPU time includes that of redis-server. The order of the two alternates between rounds.
 */
import { deepStrictEqual } from 'node:assert/strict';
import { execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { needPrograms } from '../../scripts/apt.mjs';
import { freePort } from '../../test/support/launcher.mjs';
import { fixed, median, sum, thousands } from '../numbers.mjs';
import { cpuUs } from '../server/throughput.mjs';

const SECONDS = 4;
const TOKEN = 'b'.repeat(48);
const SET = ['set', 'session', JSON.stringify({ user: 'Ada', cart: [1, 2, 3], note: 'x'.repeat(50) })];
const GET = ['get', 'session'];
const WORKLOADS = {
  SET: ['/', SET],
  GET: ['/', GET],
  'pipeline of 10': ['/pipeline', Array.from({ length: 10 }, (_, i) => (i % 2 === 0 ? SET : GET))],
};

export async function measureRest({ rounds, scale, start }, verdicts) {
  needPrograms('wrk');
  const port = await freePort();
  const [ours, real] = [await start('ours', { 'rest-port': port, 'rest-token': TOKEN }), await start('real')];
  const forwarder = fork(join(import.meta.dirname, 'forwarder.mjs'), [String(real.port)]);
  try {
    const targets = [
      { port, pids: [ours.pid] },
      { port: (await once(forwarder, 'message'))[0], pids: [forwarder.pid, real.pid] },
    ];
    const plan = { rounds, seconds: Math.ceil(SECONDS * scale), script: join(ours.dir, 'request.lua') };
    const figures = {};
    printRow('\nREST, 50 clients ', ['sextet req/s', 'forwarder', 'ratio', 'sextet cpu us', 'forwarder']);
    for (const [name, workload] of Object.entries(WORKLOADS)) {
      const { perSecond, ratio, cpu } = (figures[name] = await compare(targets, workload, plan));
      const columns = [...perSecond.map((it) => thousands(it)), fixed(ratio), ...cpu.map((it) => fixed(it, 1))];
      printRow(name, columns, verdicts.judge('rest', name, ratio));
    }
    return figures;
  } finally {
    forwarder.kill();
    await Promise.all([ours.stop(), real.stop()]);
  }
}

async function compare(targets, [path, commands], { rounds, seconds, script }) {
  const request = { method: 'POST', body: JSON.stringify(commands), headers: { authorization: `Bearer ${TOKEN}` } };
  const urls = targets.map(({ port }) => `http://127.0.0.1:${port}${path}`);
  deepStrictEqual(...(await Promise.all(urls.map(async (url) => (await fetch(url, request)).json()))));
  writeFileSync(script, `wrk.method = 'POST'\nwrk.body = [==[${request.body}]==]\n`);
  const args = [
    '-t1',
    '-c50',
    `-d${seconds}s`,
    '--timeout',
    '60s',
    '-s',
    script,
    '-H',
    `Authorization: Bearer ${TOKEN}`,
  ];
  const samples = [[], []];
  for (let round = 0; round <= rounds; round++)
    for (const i of round % 2 === 0 ? [0, 1] : [1, 0]) samples[i].push(await sample(targets[i], [...args, urls[i]]));
  for (const taken of samples) taken.shift(); // the first round warms up
  const medians = (field) => samples.map((taken) => median(taken.map((it) => it[field])));
  const ratio = median(samples[0].map(({ perSecond }, round) => perSecond / samples[1][round].perSecond));
  return { perSecond: medians('perSecond'), ratio, cpu: medians('cpu') };
}

async function sample({ pids }, args) {
  const before = sum(pids.map(cpuUs));
  const { stdout } = await promisify(execFile)('wrk', args);
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`Some requests failed:\n${stdout}`);
  const cpu = (sum(pids.map(cpuUs)) - before) / Number(/(\d+) requests in/.exec(stdout)[1]);
  return { perSecond: Number(/Requests\/sec:\s*(\S+)/.exec(stdout)[1]), cpu };
}

function printRow(name, columns, verdict = '') {
  console.log(`${name.padEnd(17)}${columns.map((text) => text.padStart(15)).join('')}  ${verdict}`);
}
