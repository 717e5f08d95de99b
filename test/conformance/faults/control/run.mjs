/**
 * Compares `sextet fault` with a real network: `node test/conformance/faults/control/run.mjs [--only partition]`.
 * The same clients watch the same fault on six Valkey nodes behind nftables, and on `sextet up`. They must see the same
 * kinds of result in the same order.
 *
 * It needs Linux and root. It runs itself in new network and PID namespaces, so it does not touch the machine's
 * network. The namespaces have no names, and the kernel ends them and all servers however this program ends.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { needFile } from '../../../../scripts/apt.mjs';
import { expectSame, printSummary } from '../../../support/checks.mjs';
import { serverCommand } from '../../../support/programs.mjs';
import { run, withTempDir } from '../../cluster/nodes.mjs';
import { runSuites } from '../../../support/suites.mjs';
import { createNetwork, startSextet, startValkey } from './clusters.mjs';
import { FIRST_WRITE, play } from './stories.mjs';

const CONFIG = { 'cluster-node-timeout': 5000, 'repl-diskless-sync-delay': 0 };
const UNSHARE = ['--net', '--pid', '--mount-proc', '--kill-child'];

/** `real` is the fate of the first write on Valkey. */
const STORIES = {
  partition: { fault: 'partition', real: 'OK, and not stored' },
  unreachable: { fault: 'unreachable', real: 'no reply, and not stored' },
  'min-replicas': {
    fault: 'partition',
    primaryConfig: ['min-replicas-to-write', '1'],
    real: 'OK, and not stored',
  },
};

function record(start, story) {
  return withTempDir(async (dir) => {
    const cluster = await start(dir);
    try {
      return await play(cluster, story);
    } finally {
      await cluster.stop();
    }
  });
}

async function compare(checks, network, name) {
  const story = STORIES[name];
  checks.heading(name);
  const real = await record((dir) => startValkey(network, dir, CONFIG), story);
  const ours = await record((dir) => startSextet(dir, CONFIG), story);
  await checks.check('nftables has the intended effect', () => expectSame(real[FIRST_WRITE], story.real, FIRST_WRITE));
  for (const [client, seen] of Object.entries(real)) {
    await checks.check(client, () => {
      expectSame(ours[client], seen, 'sextet differs from Valkey');
      return seen;
    });
  }
}

async function runInNamespaces() {
  if (process.getuid?.() !== 0 || (await run('unshare', [...UNSHARE, 'true'])).code !== 0) {
    console.error('This check creates network namespaces. Run it as root on Linux, outside an unprivileged container.');
    return printSummary(0, 1);
  }
  // The new namespace has no route to a download.
  needFile('/usr/sbin/nft', 'nftables');
  needFile('/usr/sbin/ip', 'iproute2');
  await serverCommand('valkey');
  await withTempDir(async (dir) => {
    const env = { ...process.env, TMPDIR: dir, FAULTS_CONTROL_INSIDE: '1' };
    // setpriv ends the namespaces even if this process is killed.
    const command = ['--pdeathsig', 'KILL', 'unshare', ...UNSHARE, process.execPath, ...process.argv.slice(1)];
    const child = spawn('setpriv', command, { stdio: 'inherit', env });
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill('SIGKILL'));
    process.exitCode = (await once(child, 'exit'))[0] ?? 130;
  });
}

if (process.env.FAULTS_CONTROL_INSIDE === undefined) await runInNamespaces();
else {
  const network = await createNetwork();
  const suites = Object.keys(STORIES).map((name) => [name, (checks) => compare(checks, network, name)]);
  await runSuites('faults-control', [], Object.fromEntries(suites));
  process.exit();
}
