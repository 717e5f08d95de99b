/**
 * Servers for the replication checks, each with one persistent connection. `expectInSync` waits until two servers have
 * the same data.
 */
import { startServer } from '../../support/launcher.mjs';
import { encode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';

const SYNC_LIMIT_MS = 30_000;

/** One server with a connection to it. */
export class Peer {
  constructor(server, client) {
    this.server = server;
    this.client = client;
    this.kind = server.kind;
    this.port = server.port;
  }

  static async start(kind, config = {}) {
    const server = await startServer({
      kind,
      config: {
        save: '""',
        'repl-diskless-sync-delay': '0',
        'enable-debug-command': 'yes',
        'repl-backlog-size': '10mb',
        'repl-ping-replica-period': '3600', // a PING moves the offset
        ...config,
      },
    });
    return new Peer(server, await server.connect());
  }

  /** Opens another connection to the same server. */
  static async join({ server }) {
    return new Peer(server, await server.connect());
  }

  /** Sends encoded requests and returns the raw replies. */
  async send(bytes) {
    return (await this.client.exchange(bytes)).toString('latin1');
  }

  /** Sends a command and returns its reply without the RESP header. Errors keep their `-`. */
  async ask(...args) {
    const reply = await this.send(encode(...args));
    const body = reply.startsWith('$') ? reply.slice(reply.indexOf('\r\n') + 2) : reply.slice(1);
    return (reply.startsWith('-') ? `-${body}` : body).trimEnd();
  }

  async field(name, section = 'everything') {
    const text = await this.ask('INFO', section);
    return new RegExp(`^${name}:(.*?)\r?$`, 'm').exec(text)?.[1] ?? '';
  }

  follow(primary) {
    return this.ask('REPLICAOF', '127.0.0.1', String(primary.server.peerPort));
  }

  async untilUp() {
    await until(async () => (await this.field('master_link_status')) === 'up', {
      timeoutMs: SYNC_LIMIT_MS,
      describe: () => this.server.logTail(),
    });
  }

  close() {
    this.client.close();
  }

  async stop() {
    this.close();
    await this.server.stop();
  }
}

/**
 * Waits until both servers are at the same offset, and compares their digests. Clients must not write meanwhile. Expiry
 * still moves the offset, so the digests count only if the offset is the same before and after.
 */
export async function expectInSync(primary, replica) {
  await replica.untilUp();
  let seen = null;
  await until(
    async () => {
      seen = await atOneOffset(primary, replica);
      return seen !== null;
    },
    { timeoutMs: SYNC_LIMIT_MS, describe: async () => `offsets ${(await offsetsOf(primary, replica)).join(' and ')}` },
  );
  const [a, b] = seen;
  if (a === b) return `${await replica.ask('DBSIZE')} keys, digest ${a.slice(0, 12)}…`;
  throw new Error(`digests differ: ${a} and ${b}\n${await differences(primary, replica)}`);
}

function offsetsOf(...peers) {
  return Promise.all(peers.map((peer) => peer.field('master_repl_offset', 'replication')));
}

/** Returns both digests, or null if the offsets differ or moved. */
async function atOneOffset(primary, replica) {
  const [a, b] = await offsetsOf(primary, replica);
  if (a !== b) return null;
  const digests = await Promise.all([primary.ask('DEBUG', 'DIGEST'), replica.ask('DEBUG', 'DIGEST')]);
  const after = await offsetsOf(primary, replica);
  return after[0] === a && after[1] === a ? digests : null;
}

/** Describes some of the keys that differ. */
async function differences(a, b) {
  const found = [];
  for (const database of ['0', '1', '2', '3']) {
    await Promise.all([a.ask('SELECT', database), b.ask('SELECT', database)]);
    const names = new Set([...(await a.client.call('KEYS', '*')), ...(await b.client.call('KEYS', '*'))]);
    for (const key of names) {
      const [x, y] = await Promise.all([describe(a, key), describe(b, key)]);
      if (x !== y) found.push(`${database}/${key}: ${x} and ${y}`);
    }
  }
  await Promise.all([a.ask('SELECT', '0'), b.ask('SELECT', '0')]);
  return `${found.length} keys differ: ${found.slice(0, 5).join('; ') || 'none'}`;
}

async function describe(peer, key) {
  const [type, digest, expires] = await Promise.all([
    await peer.ask('TYPE', key),
    await peer.ask('DEBUG', 'DIGEST-VALUE', key),
    await peer.ask('PEXPIRETIME', key),
  ]);
  return `${type} ${digest.slice(-40, -28)} ${expires}`;
}
