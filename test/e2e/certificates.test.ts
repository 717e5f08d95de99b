/**
 * Tests certificate rotation on a cluster under load from 100 clients. Existing client, bus and replication connections
 * must be unaffected, and new connections must get the new certificate.
 */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { NodeLine } from '../../src/parsers/cluster-nodes.js';
import { Connection } from '../../src/client/connection.js';
import { certify, makeAuthority } from '../../src/deploy/tls/certificates.js';
import type { Reply } from '../../src/resp/reply-reader.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { type SixProcesses, startSixProcesses } from './six-processes.js';

const CLIENTS = 100;
const DAYS = 2;
const authority = makeAuthority('cluster', Date.now(), DAYS);

let dir = '';
let six: SixProcesses;
const open: Connection[] = [];

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-renewed-'));
  writeFileSync(file('ca.crt'), authority.certificate);
  layCertificate('first');
  six = await startSixProcesses(
    ['tls-ca-cert-file', file('ca.crt')],
    ['tls-cert-file', file('first.crt')],
    ['tls-key-file', file('first.key')],
    ['tls-cluster', 'yes'],
    ['tls-replication', 'yes'],
    ['cluster-node-timeout', '60000'], // keeps links up under load
  );
});

afterAll(async () => {
  for (const connection of open) connection.close();
  await six.stop();
  rmSync(dir, { recursive: true });
});

const file = (name: string): string => join(dir, name);

/** Writes a new certificate and key under this name and returns the fingerprint. */
function layCertificate(name: string): string {
  const { certificate, key } = certify(authority, name, ['127.0.0.1'], Date.now(), DAYS);
  writeFileSync(file(`${name}.crt`), certificate);
  writeFileSync(file(`${name}.key`), key);
  return new X509Certificate(certificate).fingerprint256;
}

async function enter(port: number): Promise<Connection> {
  const connection = await Connection.open({ host: '127.0.0.1', port }, six.cluster.login);
  open.push(connection);
  return connection;
}

/** Returns the fingerprint of the certificate that a new connection receives. */
async function shownAt(port: number): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1', secureContext: six.cluster.login.tls!.context });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

/** A client that increments its own counter on the node that owns the key. */
class Counter {
  private count = 0;

  private constructor(
    private readonly key: string,
    private readonly connection: Connection,
  ) {}

  static async open(key: string, nodes: readonly NodeLine[]): Promise<Counter> {
    const slot = keySlot(Buffer.from(key), 0, key.length);
    const owner = nodes.find(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to));
    return new Counter(key, await enter(owner!.port));
  }

  /** Checks that every request gets a reply and executes exactly once. */
  async countUntil(isOver: () => boolean): Promise<void> {
    do {
      expect(await this.connection.call('INCR', this.key)).toBe(++this.count);
      expect(await this.connection.text('GET', this.key)).toBe(String(this.count));
    } while (!isOver());
  }
}

/** Returns a node's outbound bus links created before `beforeMs`, and its sync counters. */
async function tiesOf(node: Connection, beforeMs: number): Promise<string[]> {
  const links = (await node.call('CLUSTER', 'LINKS')) as Reply[][];
  const old = links.filter(([, direction, , , , createdMs]) => `${direction}` === 'to' && Number(createdMs) < beforeMs);
  const stats = await node.text('INFO', 'stats');
  return [...old.map(([, , , id]) => `${id}`).sort(), ...(stats.match(/^sync_.*\d/gm) ?? [])];
}

test('repeated certificate rotation does not interrupt clients, bus links or replication', async () => {
  const members = [...six.cluster.topology.members.values()];
  const nodes = await Promise.all(six.ports.map(enter));
  const begunAt = Date.now();
  const tiesNow = () => Promise.all(nodes.map((node) => tiesOf(node, begunAt)));
  const ties = await tiesNow();
  const counters = await Promise.all(Array.from({ length: CLIENTS }, (_, i) => Counter.open(`counter:${i}`, members)));

  const replace = async (name: string): Promise<void> => {
    const fingerprint = layCertificate(name);
    const change = ['tls-cert-file', file(`${name}.crt`), 'tls-key-file', file(`${name}.key`)];
    for (const node of nodes) expect(await node.text('CONFIG', 'SET', ...change)).toBe('OK');
    expect(await Promise.all(six.ports.map(shownAt))).toEqual(six.ports.map(() => fingerprint));
  };
  for (const name of ['second', 'third', 'third', 'first']) {
    // 'third' is repeated to test renewal in the same files.
    let isReplaced = false;
    const counting = counters.map((counter) => counter.countUntil(() => isReplaced));
    await Promise.all([...counting, replace(name).finally(() => void (isReplaced = true))]);
  }
  await Promise.all(counters.map((counter) => counter.countUntil(() => true)));
  expect(await tiesNow()).toEqual(ties);
});
