/**
 * Completes a `caching_sha2_password` login for the application. MySQL needs the password itself until it has cached
 * the account. Many clients send it only over TLS, which the relay declines, so the relay sends it with RSA instead:
 *
 *   application              relay                        MySQL
 *        ── scramble ──────────┼───────────────────────────▶
 *                              ◀── full authentication ─────
 *                              ─── request for the key ────▶
 *                              ◀── public key ──────────────
 *                              ─── encrypted password ─────▶
 *        ◀── fast success, OK ─┼─── OK ─────────────────────
 *
 * The relay uses a password only if the scramble proves that the application knows it. Otherwise any local process
 * could log in through the relay.
 */
import { createHash, publicEncrypt } from 'node:crypto';
import { ERR, HEADER_BYTES, OK, packetSize } from './mysql.js';
import { Framer } from './protocol.js';

const [MORE_DATA, AUTH_SWITCH] = [0x01, 0xfe];
const REQUEST_KEY = Buffer.of(2);
const FAST_SUCCESS = Buffer.of(MORE_DATA, 3);
const FULL_AUTHENTICATION = Buffer.of(MORE_DATA, 4);
const NONCE_BYTES = 20;
/** The two parts of the nonce in the greeting, from the end of the server's version. */
const NONCE_RANGES = [
  [5, 13],
  [32, 44],
];

export const LOGIN_ADVICE =
  'A client gave up its MySQL login, because caching_sha2_password needs TLS or RSA the first time, and the relay ' +
  "declines TLS. Pass relay() a URL with that client's password, or log in once without the relay.";

/** What the relay sends in place of a packet of the server. */
interface Output {
  readonly to: 'application' | 'service';
  readonly bytes: Buffer;
}

export class MysqlLogin {
  isDone = false;
  /** True while the application owes a password that the relay does not know. */
  awaitsPassword = false;
  private readonly replies = new Framer(packetSize);
  private nonce: Buffer | null = null;
  private response: Buffer = Buffer.alloc(0);
  /** Set once the relay has taken over. `sequence` is the number that the application expects next. */
  private takeover: { readonly password: string; readonly sequence: number } | null = null;

  constructor(private readonly passwords: ReadonlySet<string>) {}

  noteRequest(packet: Buffer): void {
    if (packet[3] === 0) return; // a command, such as the QUIT of a client that gives up
    this.response = packet;
    this.awaitsPassword = false;
  }

  /** Takes bytes from the server. */
  outputsOf(bytes: Buffer): Output[] {
    return Array.from(this.replies.split(bytes), (packet) => this.outputOf(packet));
  }

  private outputOf(packet: Buffer): Output {
    const [sequence, payload] = [packet[3]!, packet.subarray(HEADER_BYTES)];
    const { nonce, takeover } = this;
    if (takeover !== null) {
      if (payload[0] === MORE_DATA)
        return {
          to: 'service',
          bytes: packetOf(sequence + 1, encrypt(takeover.password, nonce!, payload.subarray(1))),
        };
      this.isDone = true;
      const payloads = payload[0] === ERR ? [payload] : [FAST_SUCCESS, payload];
      return {
        to: 'application',
        bytes: Buffer.concat(payloads.map((each, i) => packetOf(takeover.sequence + i, each))),
      };
    }
    const afterName = payload.subarray(payload.indexOf(0));
    if (nonce === null) this.nonce = Buffer.concat(NONCE_RANGES.map((range) => afterName.subarray(...range)));
    else if (payload[0] === AUTH_SWITCH) this.nonce = afterName.subarray(1, 1 + NONCE_BYTES);
    else if (payload[0] === OK || payload[0] === ERR) this.isDone = true;
    else if (payload.includes('PUBLIC KEY'))
      this.awaitsPassword = true; // PyMySQL asks for it even if it has no RSA
    else if (payload.equals(FULL_AUTHENTICATION)) {
      const password = [...this.passwords].find((each) => this.response.includes(scramble(each, nonce)));
      if (password !== undefined) {
        this.takeover = { password, sequence };
        return { to: 'service', bytes: packetOf(sequence + 1, REQUEST_KEY) };
      }
      this.awaitsPassword = true;
    }
    return { to: 'application', bytes: packet };
  }
}

function packetOf(sequence: number, payload: Buffer): Buffer {
  const header = Buffer.of(0, 0, 0, sequence);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

function xor(bytes: Buffer, mask: Buffer): Buffer {
  return Buffer.from(bytes.map((byte, i) => byte ^ mask[i % mask.length]!));
}

function sha256(...parts: Buffer[]): Buffer {
  return createHash('sha256').update(Buffer.concat(parts)).digest();
}

function scramble(password: string, nonce: Buffer): Buffer {
  const digest = sha256(Buffer.from(password));
  return xor(digest, sha256(sha256(digest), nonce));
}

/** If the key is invalid or too short for the password, the result is empty, and the server denies the login. */
function encrypt(password: string, nonce: Buffer, key: Buffer): Buffer {
  try {
    return publicEncrypt(key, xor(Buffer.from(`${password}\0`), nonce));
  } catch {
    return Buffer.alloc(0);
  }
}
