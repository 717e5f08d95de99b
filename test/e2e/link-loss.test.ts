/** The order in which a real process handles a closed link and a request that arrive in one event-loop iteration. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';
import { needProgram } from '../support/programs.mjs';

/** No PING may be in the stream, because a server reads the end of a stream only after its last bytes. */
const CONFIG = { 'repl-diskless-sync-delay': 0, 'repl-ping-replica-period': 3600, 'repl-timeout': 7200 };

async function start(kind) {
  const server = await startServer({ kind, config: CONFIG });
  onTestFinished(() => server.stop('SIGKILL'));
  return [server, await server.connect()];
}

test.runIf(process.platform === 'linux').for(['ours', 'real'])(
  '%s: INFO reports a primary link as down if it was closed before the request was sent',
  async (kind, context) => {
    if (kind === 'real') needProgram(context, 'redis-server');
    const [[primary, toPrimary], [replica, toReplica]] = await Promise.all([start(kind), start(kind)]);
    const isInState = (state) => readFileSync(`/proc/${replica.pid}/stat`, 'utf8').includes(`) ${state} `);
    await toReplica.call('REPLICAOF', '127.0.0.1', primary.port);
    await until(async () => (await toPrimary.call('INFO', 'replication')).includes('state=online'));
    await toPrimary.call('SET', 'k', 'v');
    // A socket that was just read stays first in epoll's list until the next poll, so the last read must be the link's.
    await until(async () => {
      const info = await toPrimary.call('INFO', 'replication');
      return info.includes(`,offset=${/master_repl_offset:(\d+)/.exec(info)[1]},`);
    });
    replica.process.kill('SIGSTOP');
    await until(() => isInState('T'));
    await toPrimary.call('CLIENT', 'KILL', 'TYPE', 'replica');
    const info = toReplica.call('INFO', 'replication');
    await toPrimary.call('PING');
    replica.process.kill('SIGCONT');
    expect(await info).toContain('master_link_status:down');
  },
);
