/**
 * Runs the checks of a cluster area, which share their nodes. An area has:
 *
 *   nodeCount, nodeTimeoutMs   the nodes to start
 *   setUp(nodes)               optional; forms the cluster and stores data
 *   isIntact(nodes)            optional; whether the later checks can run after a failure
 *   suite(checks, nodes, ...)  calls `checks.check` for each check
 *
 * The first check starts the nodes and fills the array. If that fails, the suite still names its other checks, so it
 * uses the nodes only inside of checks.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { formCluster, startNodes } from '../../support/cluster.mjs';
import { addressOf, manage } from '../cluster/managed.mjs';
import { redisCli, withTempDir } from '../cluster/nodes.mjs';
import { NotRun, Stop, settingUp } from './problems.mjs';
import { identify, whyGone, withConnection } from './servers.mjs';

const WATCH_INTERVAL_MS = 2_000;

export function runCluster(area, { servers, report, signal }) {
  return withTempDir(async (dir) => {
    const nodes = [];
    let isStarted = false;
    let blocker;
    const start = async () => {
      const options = { ...servers.options, nodeTimeoutMs: area.nodeTimeoutMs, dir };
      while (nodes.length < area.nodeCount)
        nodes.push(...(await servers.startWith('cluster-enabled', () => startNodes([{}], options))));
      redisCli.profile = (await withConnection(nodes[0], identify)) ?? redisCli.profile;
    };
    const check = async (name, run, needed) => {
      let isBlocking = false;
      const runWithNodes = async () => {
        isBlocking = true;
        const isFirst = !isStarted;
        isStarted = true;
        if (isFirst) await settingUp(start);
        await watching(nodes, signal, async () => {
          if (isFirst) await settingUp(() => area.setUp?.(nodes));
          try {
            await run();
            isBlocking = false;
          } catch (error) {
            const shown = redisCli.history.length;
            isBlocking = (await area.isIntact?.(nodes)) === false;
            redisCli.history.length = shown;
            throw error;
          }
        }).catch((error) => {
          isBlocking ||= nodes.some((node) => node.server.isStopped);
          throw error;
        });
      };
      const result = await report.check(name, runWithNodes, blocker ?? needed);
      if (isBlocking) blocker = result;
      return result;
    };
    try {
      await area.suite({ check, skip: (name, reason) => report.skip(name, reason) }, nodes, {
        dir,
        server: servers.options,
      });
    } finally {
      // Also ends a node that has started but has not answered CLUSTER MYID.
      await servers.stopAll();
    }
  });
}

export const formPrimaries = (nodes) => formCluster(nodes.map((node) => [node]));

/** A failed operation can leave a slot open, which makes the client refuse the next one. */
export async function hasNoOpenSlot([node]) {
  return (await manage(['check', addressOf(node)])).code === 0;
}

/** A `--cluster` command may take minutes, so its own time limit would notice a lost node too late. */
async function watching(nodes, signal, run) {
  const [lost, done] = [new AbortController(), new AbortController()];
  const probe = async () => {
    const reasons = await Promise.all(nodes.map(({ port, server }) => whyGone({ port }, server)));
    const reason = reasons.find((one) => one !== null);
    if (reason === undefined || lost.signal.aborted) return;
    lost.abort(reason);
    await Promise.all(nodes.map((node) => node.kill()));
  };
  const watch = async () => {
    while (!lost.signal.aborted && (await sleep(WATCH_INTERVAL_MS, true, { signal: done.signal }).catch(() => false)))
      await probe();
  };
  redisCli.signal = AbortSignal.any([signal, lost.signal]);
  const watcher = watch();
  const failure = await run().then(
    () => null,
    (error) => error,
  );
  done.abort();
  await Promise.all([watcher, failure !== null && !lost.signal.aborted && probe()]);
  redisCli.signal = signal;
  const { reason } = lost.signal;
  if (reason !== undefined) throw failure instanceof NotRun && !(reason instanceof Stop) ? new NotRun(reason) : reason;
  if (failure !== null) throw failure;
}
