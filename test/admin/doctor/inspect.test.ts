/** Tests the discovery of standalone primaries and replicas through INFO, using in-process mock servers. */
import { afterEach, expect, test } from 'vitest';
import { type Address, formatAddress } from '../../../src/parsers/address.js';
import { withSurvey } from '../../../src/admin/survey.js';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import { inspectAll } from '../../../src/admin/doctor/inspect.js';
import { closeServers, serve } from '../../support/mock-server.js';

afterEach(closeServers);

/** Starts a server that returns these lines for INFO and an empty array for other commands. */
function showing(info: () => readonly string[]): Promise<Address> {
  return serve((request) => {
    if (!request.includes('INFO')) return '*0\r\n';
    const text = info()
      .map((line) => `${line}\r\n`)
      .join('');
    return `$${text.length}\r\n${text}\r\n`;
  });
}

const NO_KEY = { user: null, password: null, tls: null };

async function foundFrom(address: Address): Promise<string[]> {
  const reports = await inspectAll([{ address, key: NO_KEY }]);
  return reports.map(({ address, access }) => `${formatAddress(address)} ${access.kind}`);
}

test('inspectAll() finds a primary and its replica from either address, and treats localhost and ::1 as 127.0.0.1', async () => {
  const replica = await showing(() => ['role:slave', 'master_host:localhost', `master_port:${primary.port}`]);
  const slave0 = `slave0:ip=::1,port=${replica.port},state=online`;
  const primary = await showing(() => ['role:master', 'connected_slaves:1', slave0]);
  const [one, other] = [`${formatAddress(primary)} open`, `${formatAddress(replica)} open`];
  expect(await foundFrom(primary)).toEqual([one, other]);
  expect(await foundFrom(replica)).toEqual([other, one]);
});

test('inspectAll() distinguishes a server that requires a password from an unreachable server', async () => {
  const server = await serve(() => '-NOAUTH Authentication required.\r\n');
  expect(await foundFrom(server)).toEqual([`${formatAddress(server)} refused`]);
  closeServers();
  expect(await foundFrom(server)).toEqual([`${formatAddress(server)} unreachable`]);
});

test('doctor and status say nothing about a follower, which is a replica with port 0', async () => {
  let replicas = ['connected_slaves:0'];
  const address = await showing(() => ['role:master', 'run_id:a', 'master_repl_offset:9000000', ...replicas]);
  const findings = async () => diagnose(await inspectAll([{ address, key: NO_KEY }]));
  const without = await findings();
  replicas = ['connected_slaves:1', 'slave0:ip=127.0.0.1,port=0,state=online,offset=0,lag=600'];
  expect(await findings()).toEqual(without);
  expect(await withSurvey({ address, key: NO_KEY }, ({ nodes, problems }) => [nodes.length, problems])).toEqual([
    1,
    [],
  ]);
});

test('inspectAll() ends if a node lists another ID at an address that leads back to itself', async () => {
  const answer = (request: string): string => {
    const nodes = `a :1@0 myself,master - 0 0 1 connected\nb ${formatAddress(alias)}@0 master - 0 0 2 connected\n`;
    const text = request.includes('NODES') ? nodes : 'cluster_enabled:1\r\n';
    return `$${text.length}\r\n${text}\r\n`;
  };
  const [node, alias] = [await serve(answer), await serve(answer)];
  expect(await foundFrom(node)).toEqual([`${formatAddress(node)} open`]);
});

test.each(['-ERR unknown command\r\n', '$24\r\n# Keyspace\r\ndb0:keys=3\r\n\r\n'])(
  'doctor and status read cluster nodes that have only CLUSTER NODES, and answer INFO with %j',
  async (info) => {
    const addresses = [];
    const lineOf = ({ port }, i, me) =>
      `${String(i).repeat(40)} 127.0.0.1:${port}@${port} ${i === me ? 'myself,' : ''}master - 0 0 ${i + 1} connected ` +
      `${i * 8192}-${i * 8192 + 8191}\n`;
    const answer = (command, me) => {
      const nodes = addresses.map((address, i) => lineOf(address, i, me)).join('');
      if (command.includes('NODES')) return `$${nodes.length}\r\n${nodes}\r\n`;
      return command.startsWith('$4\r\nINFO') ? info : '-ERR unknown command\r\n';
    };
    const commandsIn = (request) => request.split(/\*\d+\r\n/).slice(1);
    for (const me of [0, 1])
      addresses.push(await serve((request) => commandsIn(request).reduce((all, one) => all + answer(one, me), '')));
    expect(await foundFrom(addresses[0])).toEqual(addresses.map((address) => `${formatAddress(address)} open`));
    const survey = await withSurvey({ address: addresses[0], key: NO_KEY }, (found) => found);
    expect(survey).toMatchObject({ isStandalone: false, slotsCovered: 16_384, problems: [] });
    expect(survey.nodes[1].usage).toMatchObject({ memoryBytes: null, isLagUnknown: true });
  },
);
