/**
 * The grader of `sextet project` passes real servers and the reference solution, and explains each mistake.
 *
 *   node test/integration/project/run.mjs [--only reference,real,mistakes] [--jobs N]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { startCluster } from '../../support/cluster.mjs';
import { PROJECT, serverCommand, startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../../conformance/cluster/nodes.mjs';
import { runSideBySide } from '../../support/suites.mjs';
import { OTHER, TYPICAL } from './mistakes.mjs';
import { passesLastStage, starterParts, withRealClients } from './own-cluster.mjs';
import { OWN_CLUSTER_GATE, OWN_CLUSTER_OTHER, OWN_CLUSTER_TYPICAL } from './own-cluster-mistakes.mjs';
import { interruptedPartition, passesPartition, passesWithLinkDelays } from './partition.mjs';
import { PARTITION_OTHER, PARTITION_TYPICAL } from './partition-mistakes.mjs';
import { checkRules } from './rules-check.mjs';
import { editsOf, seed } from './seed.mjs';
import { VARIANTS } from './variants.mjs';

const SEXTET = join(PROJECT, 'bin/sextet.js');
const REFERENCE = [process.execPath, join(PROJECT, 'project/solution/node.mjs')];
const BROKEN = [process.execPath, join(import.meta.dirname, 'broken-node.mjs')];

const sextet = (...args) => run(process.execPath, [SEXTET, ...args], { limitMs: 300_000 });
const checkInDir = (checks, name, check) => checks.check(name, () => withTempDir(check));

function passes(checks, name, command) {
  return checks.check(`${name} passes every stage`, async () => {
    const { code, out } = await sextet('project', 'test', '--', ...command);
    const times = [...out.matchAll(/^passed .*\((.+) s\)$/gm)].map(([, seconds]) => seconds);
    expect(code === 0 && times.length === 9, `exit code ${code}:\n${out}`);
    expectMatch(out, /project test --stage 10 -- /, 'the way to the last stage');
    return times.join(' ');
  });
}

async function expectFailure(options, command, stage, explanation) {
  const { code, out } = await sextet('project', 'test', '--json', ...options, '--', ...command);
  const { outcome, stages } = JSON.parse(out);
  const ran = stages.filter(({ status }) => status !== 'not-run');
  expectSame([code, outcome, ran.map((each) => each.stage)], [1, 'failed', [stage]], 'the verdict');
  const [{ failure }] = ran;
  const transcript = readFileSync(join(failure.directory, 'transcript.txt'), 'utf8');
  rmSync(failure.directory, { recursive: true });
  if (stage === 9) expectMatch(failure.views.join('\n'), /^B \(sextet\).*FAIL \(according to A/m, 'the views');
  if (stage === 11) {
    expectMatch(failure.timeline.join('\n'), /: claims slot \d+.*Cut off: /s, 'the timeline');
    const returned = ran[0].lostWrites.find(({ value }) => failure.found.includes(`"${value}"`));
    expectSame(returned, undefined, 'a write that is both lost and present');
  }
  expect(transcript.includes(failure.found), 'the transcript lacks the failure');
  const crashOutput = failure.kind === 'crash' ? JSON.stringify(failure.output) : '';
  const text = `${failure.kind}: ${failure.expected} ${failure.found} ${failure.why} ${failure.link} ${crashOutput}`;
  expectMatch(text, explanation, 'the explanation');
  return failure;
}

async function starters(checks) {
  for (const language of ['js', 'python'])
    await checkInDir(checks, `the ${language} starter fails stage 1, and is never overwritten`, async (dir) => {
      const start = () => sextet('project', 'start', join(dir, 'my node'), '--language', language, '--json');
      const { command, files } = JSON.parse((await start()).out);
      expect(files.includes('PROJECT.md'), 'the starter lacks the manual');
      await expectFailure([], command, 1, /^rule: CLUSTER KEYSLOT.*unknown command/);
      writeFileSync(command[1], 'my work');
      expectSame([(await start()).code, readFileSync(command[1], 'utf8')], [1, 'my work'], 'a second start');
    });
}

async function mistakes(checks, table) {
  for (const [name, { stage, explanation, ...edits }] of Object.entries(table))
    await checkInDir(checks, `${name}: fails stage ${stage}`, async (dir) => {
      const command = seed(dir, editsOf(edits));
      return (await expectFailure(['--stage', String(stage)], command, stage, explanation)).found;
    });
}

async function variants(checks, stages) {
  for (const [name, edits] of Object.entries(VARIANTS))
    for (const stage of stages)
      await checkInDir(checks, `a node that ${name} passes stage ${stage}`, async (dir) => {
        const { code, out } = await sextet('project', 'test', '--stage', String(stage), '--', ...seed(dir, edits));
        expect(code === 0, `exit code ${code}:\n${out}`);
      });
}

async function expectEnded(pidFile) {
  const pids = readFileSync(pidFile, 'utf8').replace(' ', ',');
  const hasEnded = async () => !/^\s*[^Z\s]/m.test((await run('ps', ['-o', 'stat=', '-p', pids])).out);
  await until(hasEnded, { intervalMs: 200, describe: () => `one of the processes ${pids} is still running` });
}

async function broken(checks) {
  const messages = {
    crash: /ended with exit code 1.*PING => \(no reply\).*a bug in the node/s,
    hang: /PING to you got no complete answer.*started \\x1b/s,
    flood: /printed more than 20 MB/,
    'never-listens': /Nothing listens on.*wrapper/s,
  };
  for (const [fault, message] of Object.entries(messages))
    await checkInDir(checks, `${fault}: a clear message, and no process remains`, async (dir) => {
      const { code, out } = await sextet('project', 'test', '--', ...BROKEN, fault, join(dir, 'pids'));
      expectMatch(out, message, 'the message');
      const [, kept] = /files of each node:\n +(.+)/.exec(out);
      const log = readdirSync(kept).find((name) => name.endsWith('.log'));
      expect(readFileSync(join(kept, log), 'utf8').startsWith('started'), 'the log lacks the start of the output');
      rmSync(kept, { recursive: true });
      expect(code === 1 && out.length < 10_000 && !out.includes('\x1b[2J'), `exit code ${code}:\n${out}`);
      await expectEnded(join(dir, 'pids'));
    });
  await checks.check('a missing program is a verdict, with a link to the lesson', async () => {
    const { link } = await expectFailure([], [join(PROJECT, 'no-such-program')], 1, /^start.*cannot be run/);
    expectSame(link, 'lesson=slots', 'the link');
  });
  await checkInDir(checks, 'Ctrl-C leaves no process', async (dir) => {
    const pidFile = join(dir, 'pids');
    const args = [SEXTET, 'project', 'test', '--timeout', '100', '--', ...BROKEN, 'hang', pidFile];
    const grader = spawn(process.execPath, args);
    await until(() => existsSync(pidFile) && readFileSync(pidFile).length > 0);
    grader.kill('SIGINT');
    expectMatch(String(await once(grader.stderr, 'data')), /Interrupted in stage 1/, 'the message');
    await expectEnded(pidFile);
  });
}

/** The steps of PROJECT.md in a real cluster, and then a failover that needs the vote of the reference solution. */
function among(checks, kind) {
  return checkInDir(checks, `the reference solution wins and decides an election among ${kind} nodes`, async (dir) => {
    const { shards } = await startCluster({ layout: [[{}], [{}], [{}, {}]], kind, nodeTimeoutMs: 2000 });
    const [[first], [witness], [third, replica]] = shards;
    const command = [...REFERENCE, '--port', '{port}', '--dir', dir, '--cluster-node-timeout', '2000'];
    const node = await startServer({ command });
    const eventually = (condition) => until(condition, { intervalMs: 100, describe: () => node.log() });
    const replies = (port, args, pattern) =>
      eventually(async () => pattern.test(await callOnce(port, ...args).catch(({ message }) => message)));
    await callOnce(node.port, 'CLUSTER', 'MEET', '127.0.0.1', first.port);
    await replies(node.port, ['CLUSTER', 'REPLICATE', first.id], /^OK/);
    for (const { port } of [witness, third, replica])
      await replies(port, ['CLUSTER', 'NODES'], new RegExp(`slave ${first.id}`));
    await eventually(() => node.log().includes('Replicating port'));
    await first.call('SET', 'hello', 'world');
    await eventually(async () => (await first.call('WAIT', 1, 100)) === 1);
    await first.kill();
    await replies(witness.port, ['GET', 'hello'], new RegExp(`MOVED .*:${node.port}`));
    await replies(node.port, ['GET', 'hello'], /^world$/);
    await third.kill();
    await replies(node.port, ['GET', 'foo'], new RegExp(`MOVED .*:${replica.port}`));
    await Promise.all([node.stop(), witness.kill(), replica.kill()]);
  });
}

const server = (kind) => async (checks) => passes(checks, kind, await serverCommand(kind));

const SUITES = {
  reference: (checks) => passes(checks, 'the reference solution', REFERENCE),
  real: server('real'),
  valkey: server('valkey'),
  redis8: server('redis8'),
  ours: server('ours'),
  starters,
  rules: (checks) => checkRules(checks).then(() => mistakes(checks, OWN_CLUSTER_GATE)),
  variants: (checks) => variants(checks, [10]),
  'variants-other-stages': (checks) => variants(checks, [7, 9, 11]),
  mistakes: (checks) => mistakes(checks, TYPICAL),
  'other-mistakes': (checks) => mistakes(checks, OTHER),
  broken,
  'among-real': (checks) => among(checks, 'real'),
  'among-valkey': (checks) => among(checks, 'valkey'),
  'own-cluster': (checks) => passesLastStage(checks).then(() => passesLastStage(checks, 'real')),
  'own-other-servers': async (checks) => {
    for (const kind of ['valkey', 'redis8', 'ours']) await passesLastStage(checks, kind);
  },
  'own-clients': (checks) => withRealClients(checks, 'real').then(() => starterParts(checks)),
  'own-other-clients': (checks) => withRealClients(checks, 'valkey').then(() => withRealClients(checks, 'redis8')),
  'own-mistakes': (checks) => mistakes(checks, OWN_CLUSTER_TYPICAL),
  'own-other-mistakes': (checks) => mistakes(checks, OWN_CLUSTER_OTHER),
  partition: (checks) => passesPartition(checks),
  'partition-real': async (checks) => {
    await passesPartition(checks, 'real');
    await passesWithLinkDelays(checks);
    await interruptedPartition(checks);
  },
  'partition-other-servers': async (checks) => {
    for (const kind of ['valkey', 'redis8', 'ours']) await passesPartition(checks, kind);
  },
  'partition-mistakes': (checks) => mistakes(checks, PARTITION_TYPICAL),
  'partition-other-mistakes': (checks) => mistakes(checks, PARTITION_OTHER),
};

await runSideBySide('project', ['redis-server', 'python3'], SUITES, stopAll);
