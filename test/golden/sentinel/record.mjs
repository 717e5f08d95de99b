/**
 * Records `recorded.json` from redis-sentinel 7.0.15: replies, the file that it writes, and its reports on bad files.
 * `profiles.json` has what the sentinels of Valkey and Redis 8 do differently.
 *
 *    node test/golden/sentinel/record.mjs
 *
 * Every instance has the port 0, to which a sentinel never connects.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort, serverCommand, startServer } from '../../support/launcher.mjs';

const [ME, A, B] = ['0', 'a', 'b'].map((digit) => digit.repeat(40));
const MONITOR = 'sentinel monitor m 127.0.0.1 0 2';
const FILE = ['# a comment', 'sentinel parallel-syncs m 3', MONITOR, `sentinel myid ${ME}`];
FILE.push('sentinel known-replica m 127.0.0.2 0', 'sentinel resolve-hostnames no');

const COMMANDS =
  `PING|ROLE|GET k|QUIT|RESET|SELECT 0|CONFIG GET port|PUBSUB CHANNELS|COMMAND COUNT|SENTINEL|SENTINEL nope
SENTINEL MYID|SENTINEL MASTER m|SENTINEL MASTERS|SENTINEL MASTER x|SENTINEL MASTER|SENTINEL REPLICAS m|SENTINEL SLAVES x
SENTINEL GET-MASTER-ADDR-BY-NAME m|SENTINEL GET-MASTER-ADDR-BY-NAME x|SENTINEL INFO-CACHE m x m|SENTINEL INFO-CACHE
SENTINEL CKQUORUM m|SENTINEL FAILOVER m|SENTINEL FAILOVER x|SENTINEL FAILOVER m now|SENTINEL PENDING-SCRIPTS
PUBLISH news x|PUBLISH __sentinel__:hello x|PUBLISH __sentinel__:hello 127.0.0.3,0,${A},2,m,127.0.0.1,0,0
SENTINEL SENTINELS m|SENTINEL CKQUORUM m|PUBLISH __sentinel__:hello 127.0.0.3,0,${B},2,m,127.0.0.1,0,0
SENTINEL SENTINELS m|PUBLISH __sentinel__:hello 127.0.0.4,0,${B},2,m,127.0.0.1,0,0|SENTINEL SENTINELS m
SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 9 *|SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 1 ${A}
SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 3 ${A}|SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 3 ${B}
SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 4 ${B}|SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.9 0 5 ${B}
SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 x 5 *|SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 0 x *
PUBLISH __sentinel__:hello 127.0.0.4,0,${B},4,m,127.0.0.2,0,4|SENTINEL MASTER m|SENTINEL REPLICAS m|INFO sentinel
SENTINEL MONITOR n 127.0.0.5 0 0|SENTINEL MONITOR n 127.0.0.5 0 x|SENTINEL MONITOR n 127.0.0.5 x 1
SENTINEL MONITOR n 127.0.0.5 70000 1|SENTINEL MONITOR n localhost 0 1|SENTINEL MONITOR m 127.0.0.5 0 1
SENTINEL MONITOR n 0:0:0:0:0:0:0:1 0 1|SENTINEL GET-MASTER-ADDR-BY-NAME n|SENTINEL RESET n*|SENTINEL RESET x
SENTINEL REMOVE n|SENTINEL REMOVE n|SENTINEL SET m quorum 3 failover-timeout 9000|SENTINEL CKQUORUM m
SENTINEL SET m quorum 0|SENTINEL SET m PARALLEL-SYNCS 1.5|SENTINEL SET m nope 1|SENTINEL SET m parallel-syncs 4 quorum
SENTINEL SET m notification-script /bin/true|SENTINEL SET m auth-user u auth-pass p|SENTINEL SET m rename-command a
SENTINEL SET m rename-command CONFIG secret|SENTINEL SET m master-reboot-down-after-period -1
SENTINEL SET m master-reboot-down-after-period 7|SENTINEL SET x quorum 1|SENTINEL CONFIG GET *|SENTINEL CONFIG GET
SENTINEL CONFIG SET announce-port 70000|SENTINEL CONFIG SET announce-port 26380|SENTINEL CONFIG SET announce-hostnames 1
SENTINEL CONFIG SET deny-scripts-reconfig no|SENTINEL CONFIG SET sentinel-pass p|SENTINEL CONFIG GET ANNOUNCE*
SENTINEL DEBUG|SENTINEL DEBUG ask-period 0|SENTINEL DEBUG ask-period|SENTINEL DEBUG ASK-PERIOD 5 nope 1|SENTINEL DEBUG
SENTINEL SIMULATE-FAILURE help|SENTINEL SIMULATE-FAILURE nope|SENTINEL SIMULATE-FAILURE crash-after-promotion
INFO sentinel memory|SHUTDOWN ABORT|SHUTDOWN nope|CLIENT PAUSE 0|CLIENT UNPAUSE|CLIENT UNBLOCK 1|CLIENT GETREDIR
CLIENT CACHING yes|CLIENT TRACKING on bcast|CLIENT TRACKINGINFO|CLIENT TRACKING off|ACL SETUSER u +get
ACL SETUSER u on +sentinel|ACL DRYRUN u sentinel masters|HELLO 3|SENTINEL MASTER m|SENTINEL GET-MASTER-ADDR-BY-NAME x
SENTINEL INFO-CACHE m|SENTINEL CONFIG GET sentinel-*|INFO sentinel|SENTINEL FLUSHCONFIG`.split(/[|\n]/);

const CONFIG_COMMANDS = `GET *|GET|SET|NOPE a|GET announce-port ANNOUNCE-IP announce-port|GET log* announce-*|GET nope
SET announce-port|SET announce-port 1 RESOLVE-HOSTNAMES yes|SET announce-port 2 resolve-hostnames x|SET nope 1
SET announce-port 2 announce-port 3|SET announce-port 2 announce-ip|SET announce-port 2 nope|SET announce-port 65536
SET loglevel x|SET loglevel NOTHING|GET loglevel|SET loglevel verbose sentinel-user u|GET *`.split(/[|\n]/);

const BAD_LINES = `monitor n 127.0.0.1 0 0|monitor n 127.0.0.1 70000 1|monitor n 127.0.0.1 0|monitor m 127.0.0.2 0 1
monitor n localhost 0 1|down-after-milliseconds x 5|down-after-milliseconds m 0|failover-timeout m -1|nope m 1|myid 12
master-reboot-down-after-period m -1|notification-script m /missing|client-reconfig-script m /missing|quorum m 1
resolve-hostnames 1|announce-hostnames maybe|deny-scripts-reconfig 0|known-replica x 127.0.0.1 0|auth-pass m a b
known-sentinel m localhost 0 ${A}`.split(/[|\n]/);

const dir = mkdtempSync(join(tmpdir(), 'sextet-sentinel-'));
const path = join(dir, 'sentinel.conf');
const port = await freePort();
const write = (lines) => writeFileSync(path, `${[...lines, `port ${port}`, 'bind 127.0.0.1'].join('\n')}\n`);

const badFiles = BAD_LINES.map((line) => {
  const lines = [MONITOR, `sentinel ${line}`];
  write(lines);
  return {
    lines,
    stderr: spawnSync('redis-server', [path, '--sentinel'], { encoding: 'latin1', timeout: 5000 }).stderr,
  };
});

write(FILE);
const sentinel = await startServer({ port, command: ['redis-server', path, '--sentinel'] });
const client = await sentinel.connect();
const replies = [];
for (const command of COMMANDS)
  replies.push([command, (await client.callRaw(...command.split(' '))).toString('latin1')]);
client.close();
await sentinel.stop();
const rewritten = readFileSync(path, 'latin1')
  .split('\n')
  .filter((line) => !/^(port|bind|dir) /.test(line));

const profiles = {};
for (const [profile, kind] of Object.entries({ 'valkey-9': 'valkey', 'redis-8': 'redis8' })) {
  const [program, ...args] = [...(await serverCommand(kind)), path, '--sentinel'];
  write(['sentinel nope']);
  const { stderr } = spawnSync(program, args, { encoding: 'latin1', timeout: 5000 });
  write([]);
  const server = await startServer({ port, command: [program, ...args] });
  const connection = await server.connect();
  const identity = (await connection.call('INFO', 'server')).match(/^\w+_(version|mode):.*/gm);
  profiles[profile] = {
    banner: stderr.split('\n')[1],
    identity: identity.filter((line) => !/^gcc/.test(line)),
    commands: (await connection.call('COMMAND', 'LIST')).sort().join(' '),
    replies: [],
  };
  for (const command of CONFIG_COMMANDS.map((words) => `SENTINEL CONFIG ${words}`))
    profiles[profile].replies.push([command, (await connection.callRaw(...command.split(' '))).toString('latin1')]);
  connection.close();
  await server.stop();
}
writeFileSync(join(import.meta.dirname, 'profiles.json'), `${JSON.stringify(profiles, null, 2)}\n`);
rmSync(dir, { recursive: true });
const recorded = { file: FILE, replies, rewritten, badFiles };
writeFileSync(join(import.meta.dirname, 'recorded.json'), `${JSON.stringify(recorded, null, 2)}\n`);
