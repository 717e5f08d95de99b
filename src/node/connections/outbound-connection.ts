import type { ByteLink } from '../../base/host.js';
import type { Connection } from './base-client.js';

/** Adapts a link that this node has opened to `Connection`, so that its peer appears in the client list. */
export class OutboundConnection implements Connection {
  readonly kind = 'tcp';
  readonly descriptor = -1;
  readonly unsentBytes = 0;

  constructor(
    private readonly link: ByteLink,
    private readonly onClose: () => void,
  ) {}

  get remote(): string {
    return `${this.link.remoteHost}:${this.link.remotePort}`;
  }
  get local(): string {
    return `${this.link.localHost}:${this.link.localPort}`;
  }
  write(bytes: Buffer): void {
    this.link.write(bytes);
  }
  queuedBytes(): number {
    return this.link.queuedBytes();
  }
  end(): void {
    this.close();
  }
  close(): void {
    this.onClose();
    this.link.close();
  }
}
