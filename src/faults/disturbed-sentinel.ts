/** A sentinel whose clients the faults of the network reach. */
import type { Host } from '../base/host.js';
import type { Config } from '../node/config/config.js';
import type { Connection } from '../node/connections/base-client.js';
import { SentinelServer } from '../node/sentinel/server.js';
import type { SentinelSystem } from '../node/sentinel/system.js';
import type { NodeNetwork, Receiver } from './node-network.js';

type Client = Parameters<SentinelServer['received']>[0];

export class DisturbedSentinel extends SentinelServer {
  private readonly receiver: Receiver<Client> = {
    readBuffer: this.requestHandler.readBuffer,
    received: (client, length) => super.received(client, length),
  };

  constructor(
    host: Host,
    config: Config,
    system: SentinelSystem,
    readonly network: NodeNetwork,
  ) {
    super(host, config, system);
    network.role = 'sentinel';
    network.clients = () => this.clients.all.values();
  }

  override accept(link: Connection): Client | null {
    return super.accept(this.network.wrap(link));
  }

  override received(client: Client, length: number): void {
    this.network.received(this.receiver, client, length);
  }

  override ended(client: Client): void {
    this.network.afterInput(client, () => super.ended(client));
  }

  override disconnected(client: Client): void {
    this.network.afterInput(client, () => {
      this.network.forget(client);
      super.disconnected(client);
    });
  }
}
