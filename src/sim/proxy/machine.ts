/** A simulated machine that runs the cluster proxy, with cross-slot commands enabled as in `sextet up --proxy`. */
import type { ProxyClient } from '../../proxy/clients/client.js';
import { ClusterProxy } from '../../proxy/proxy.js';
import { defaultSettings, type Settings } from '../../proxy/settings.js';
import { encodeRequest } from '../../resp/reply-reader.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Instance } from '../simulation/instance.js';
import { type LocalConsole, Machine } from '../simulation/machine.js';
import type { Acceptor, EndpointEvents } from '../simulation/network.js';
import type { Simulation } from '../simulation/simulation.js';

export class ProxyMachine extends Machine {
  private started: ClusterProxy | null = null;

  constructor(
    sim: Simulation,
    port: number,
    readonly nodes: readonly Machine[],
    private readonly settings: Partial<Settings> = {},
  ) {
    super(sim, sim.machineCount, port, [], `10.0.0.${sim.machineCount + 1}`);
    sim.machines.push(this);
    sim.network.addSite(this.address, this);
  }

  /** Null until the proxy has read the cluster's slot map. */
  get proxy(): ClusterProxy | null {
    return this.started?.host === this.instance ? this.started : null;
  }

  protected override start(instance: Instance): void {
    const proxy = new ClusterProxy(instance, {
      settings: { ...defaultSettings(), 'enable-cross-slot': true, ...this.settings },
      entryPoints: this.nodes.map(({ address, port }) => ({ host: address, port })),
      shutDown: () => instance.halt('exit 0'),
    });
    proxy.start((problems) => {
      if (problems === null) this.started = proxy;
      else instance.halt(problems.join(' '));
    });
  }

  override acceptorAt(port: number): Acceptor | null {
    const { proxy } = this;
    return proxy === null || port !== this.port ? null : (end) => accept(proxy, end);
  }

  override openConsole(): LocalConsole | null {
    const { proxy } = this;
    if (proxy === null) return null;
    const replies: Buffer[] = [];
    const client = proxy.accept({
      remote: '127.0.0.1:40000',
      local: `127.0.0.1:${this.port}`,
      write: (bytes) => void replies.push(bytes),
      queuedBytes: () => 0,
      end: () => {},
      close: () => {},
    });
    return {
      send: (args) => client !== null && receive(proxy, client, encodeRequest(args)),
      takeReplies: () => Buffer.concat(replies.splice(0)),
    };
  }
}

function accept(proxy: ClusterProxy, end: Endpoint): EndpointEvents | null {
  const client = proxy.accept({
    remote: `${end.remoteHost}:${end.remotePort}`,
    local: `${end.localHost}:${end.localPort}`,
    write: (bytes) => void end.write(bytes),
    queuedBytes: () => end.queuedBytes(),
    end: () => end.close(),
    close: () => end.close(),
  });
  if (client === null) return null;
  return {
    onUp: () => {},
    onBytes: (bytes) => receive(proxy, client, bytes),
    onEnd: () => proxy.ended(client),
    onDown: () => proxy.gone(client),
  };
}

function receive(proxy: ClusterProxy, client: ProxyClient, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += proxy.shared.length) {
    const part = bytes.subarray(at, at + proxy.shared.length);
    proxy.shared.set(part);
    proxy.received(client, part.length);
  }
}
