/** TIME and ROLE. */
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';

/** A connected replica, as listed in its primary's ROLE reply. */
export interface ReplicaInfo {
  readonly host: string;
  readonly port: number;
  readonly offset: number;
}

/** The state of a replica's link to its primary, as ROLE reports it. */
export type PrimaryLinkState = 'none' | 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';

export type Role =
  | { is: 'primary'; offset: number; replicas: readonly ReplicaInfo[] }
  | { is: 'replica'; host: string; port: number; feed: PrimaryLinkState; offset: number };

const MICROS = 1_000_000;

export const time: Handler = (_request, reply, _db, session) => {
  const { profile, engine, server } = session.node;
  const micros =
    profile.freezesTime && session.inExec ? server.clock.frozenMicros(engine.now) : server.clock.wallMicros();
  reply.arrayHeader(2);
  reply.bulkInteger(Math.floor(micros / MICROS));
  reply.bulkInteger(micros % MICROS);
};

export const role: Handler = (_request, reply, _db, session) => {
  const current = session.node.server.role();
  if (current.is === 'primary') return writePrimary(reply, current.offset, current.replicas);
  reply.arrayHeader(5);
  reply.bulkText('slave');
  reply.bulkText(current.host);
  reply.integer(current.port);
  reply.bulkText(current.feed);
  reply.integer(current.offset);
};

function writePrimary(reply: ReplyWriter, offset: number, replicas: readonly ReplicaInfo[]): void {
  reply.arrayHeader(3);
  reply.bulkText('master');
  reply.integer(offset);
  reply.arrayHeader(replicas.length);
  for (const replica of replicas) {
    reply.arrayHeader(3);
    reply.bulkText(replica.host);
    reply.bulkInteger(replica.port);
    reply.bulkInteger(replica.offset);
  }
}
