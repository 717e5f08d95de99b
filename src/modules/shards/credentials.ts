/** Decides which passwords open a channel: `masterauth`, and those of the users who could do the same as clients. */
import { sha256 } from '../../base/sha256.js';
import type { ShardNode, ShardUser } from './shard-node.js';

/** Bounds the work that a peer can cause before it is admitted. */
const MAX_SECRETS = 16;

export interface Login {
  /** False once a password or a user has changed so that the peer must prove itself again. */
  isValid(): boolean;
}

interface Secret extends Login {
  /** The SHA-256 hash of the password, as ACL users store it. */
  readonly digest: string;
}

export class Credentials {
  /** `commands` are the client commands that give the same access as the channel. */
  constructor(
    private readonly node: Pick<ShardNode, 'access' | 'config'>,
    private readonly commands: readonly string[],
  ) {}

  /** Null if a client would need a password. */
  anonymous(): Login | null {
    const user = this.node.access.users.default;
    const isValid = (): boolean => user.noPassword && this.isPrivileged(user);
    return isValid() ? { isValid } : null;
  }

  secrets(): Secret[] {
    const { config } = this.node;
    const { users } = this.node.access;
    const { masterauth } = config;
    const secrets = [...new Set([users.default, ...users.all()])].flatMap((user) =>
      Array.from(user.digests, (digest) => ({
        digest,
        isValid: () => users.find(user.name) === user && user.digests.has(digest) && this.isPrivileged(user),
      })),
    );
    secrets.unshift({
      digest: sha256(Buffer.from(masterauth, 'latin1')),
      isValid: () => masterauth !== '' && config.masterauth === masterauth,
    });
    return secrets.filter((secret) => secret.isValid()).slice(0, MAX_SECRETS);
  }

  private isPrivileged(user: ShardUser): boolean {
    return user.enabled && user.allowsOnAllKeys(this.commands);
  }
}
