/** Tests when `formCluster` considers a cluster ready, using mock nodes with scripted CLUSTER NODES replies. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { tlsOf } from '../../../src/client/tls.js';
import { formCluster, type ManagedNode } from '../../../src/deploy/up/manager.js';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const MADE_UP = 'f'.repeat(40);
const SHAPE = { nodes: 2, replicas: 0 };

const handshakeWith = (port: number) => `${MADE_UP} 127.0.0.1:${port}@${port + 10000} handshake - 0 0 0 connected\n`;

/** Returns a mock node of a healthy cluster. `extra` adds a CLUSTER NODES line depending on the poll count. */
function nodeOf(id: string, port: number, extra = (_poll: number) => '', busPortOfB = 17001) {
  const flagOf = (other: string) => (other === id ? 'myself,master' : 'master');
  const lines = [
    `${A} 127.0.0.1:7000@17000 ${flagOf(A)} - 0 0 1 connected 0-8191\n`,
    `${B} 127.0.0.1:7001@${busPortOfB} ${flagOf(B)} - 0 0 2 connected 8192-16383\n`,
  ];
  const node = { name: `node-${port}`, port, looks: 0, connection: { text, ask: async () => 'role:master\r\n' } };
  async function text(_cluster: string, what: string): Promise<string> {
    return what === 'INFO' ? 'cluster_state:ok\r\n' : lines.join('') + extra(++node.looks);
  }
  return node as typeof node & ManagedNode;
}

async function stepsOf(...nodes: ManagedNode[]) {
  const steps: string[] = [];
  await formCluster(nodes, SHAPE, { step: (text) => steps.push(text), note: (text) => steps.push(text) });
  return [...new Set(steps)];
}

test('formCluster waits for a pending handshake between members', async () => {
  const first = nodeOf(A, 7000, (poll) => (poll < 5 ? handshakeWith(7001) : ''));
  expect(await stepsOf(first, nodeOf(B, 7001))).toEqual([
    'waiting for the nodes to agree',
    'waiting for the nodes to agree: 127.0.0.1:7000 is still in a handshake with 127.0.0.1:7001',
  ]);
  expect(first.looks).toBeGreaterThanOrEqual(5);
});

test('formCluster ignores a handshake with a node outside the cluster', async () => {
  const first = nodeOf(A, 7000, () => handshakeWith(7999));
  expect(await stepsOf(first, nodeOf(B, 7001))).toEqual(['waiting for the nodes to agree']);
});

test('a slot owner from elsewhere is unreachable while its TLS handshake hangs', async ({ onTestFinished }) => {
  const silent = createServer((socket) => socket.resume().on('error', () => {})).listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const node = nodeOf(A, 7000, undefined, silent.address().port);
  node.connection.tls = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const { problems } = await formCluster([node], { nodes: 1, replicas: 0 }, { step() {}, note() {} });
  expect(problems).toEqual([expect.stringContaining('8192-16383 belong to 127.0.0.1:7001, which is unreachable')]);
});
