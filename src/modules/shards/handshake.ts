/**
 * The lines that start a channel. The bus has no password, so both nodes prove that they know one of the other's.
 *
 *   coordinator ── greeting ──▶           ── nonce, proofs ──▶            shard
 *                            ◀── nonce ──                    ◀── proof ──
 *
 * The shard must prove itself too: its answers include definitions, and a TEMPORARY index deletes keys.
 */
import type { Host } from '../../base/host.js';
import { sha256 } from '../../base/sha256.js';
import type { Credentials, Login } from './credentials.js';

export const NO_SHARED_PASSWORD =
  'it shares no password with this node; give all nodes the same requirepass, administrator password or masterauth';
const DENIED = 'denied';

/** Resumes with each line of the peer. Returns the login, or the reason to close the connection. */
export type Handshake = Generator<void, Login | string, string>;
export type SendLine = (line: string) => void;

export function* initiate(host: Host, credentials: Credentials, greeting: string, send: SendLine): Handshake {
  send(greeting);
  const nonce = createNonce(host);
  const transcript = `${greeting} ${yield} ${nonce}`;
  const secrets = credentials.secrets();
  send([nonce, ...secrets.map(({ digest }) => hmac(digest, `coordinator ${transcript}`))].join(' '));
  const proof = yield;
  if (proof === DENIED) return NO_SHARED_PASSWORD;
  const shared = secrets.find(({ digest }) => hmac(digest, `shard ${transcript}`) === proof);
  return shared ?? credentials.anonymous() ?? NO_SHARED_PASSWORD;
}

export function* admit(
  host: Host,
  credentials: Credentials,
  isMember: (greeting: string) => boolean,
  send: SendLine,
): Handshake {
  const greeting = yield;
  if (!isMember(greeting)) return 'it is not a member of the cluster';
  const nonce = createNonce(host);
  send(nonce);
  const [peerNonce, ...proofs] = (yield).split(' ');
  const transcript = `${greeting} ${nonce} ${peerNonce}`;
  // A nonce allows one attempt, so the time of the comparison reveals nothing of use.
  const shared = credentials.secrets().find(({ digest }) => proofs.includes(hmac(digest, `coordinator ${transcript}`)));
  const login = shared ?? credentials.anonymous();
  if (login !== null) {
    send(shared === undefined ? '' : hmac(shared.digest, `shard ${transcript}`));
    return login;
  }
  send(DENIED);
  // The coordinator closes the connection. Closing it here could discard the line.
  yield;
  return NO_SHARED_PASSWORD;
}

/** The run ID is random even where the host's generator is seeded. */
function createNonce(host: Host): string {
  return sha256(Buffer.from([host.process.runId, host.random(), host.random(), host.random()].join(), 'latin1'));
}

/** HMAC-SHA-256. The 64 hex digits of the key fill exactly one block. */
function hmac(key: string, text: string): string {
  const padded = (mask: number): Uint8Array => Buffer.from(key, 'latin1').map((byte) => byte ^ mask);
  const inner = sha256(Buffer.concat([padded(0x36), Buffer.from(text, 'latin1')]));
  return sha256(Buffer.concat([padded(0x5c), Buffer.from(inner, 'hex')]));
}
