/**
 * A sentinel as a server: the client connection layer around the Sentinel core.
 *
 *   clients ──▶ RespServer ── SENTINEL …, PUBLISH ──▶ EffectRunner ◀──▶ Sentinel (src/sentinel)
 *                                                         └──▶ servers, other sentinels, the file, DNS, scripts
 */
import type { Host } from '../../base/host.js';
import { ConnectionDispatcher } from '../../commands/dispatch.js';
import type { Request } from '../../resp/request.js';
import { Sentinel } from '../../sentinel/sentinel.js';
import type { Value } from '../../sentinel/step.js';
import { Rate } from '../admin/rates.js';
import type { Config } from '../config/config.js';
import type { LoadFailure } from '../config/load.js';
import { BaseClient, type Connection } from '../connections/base-client.js';
import { ClientChecks } from '../connections/client-checks.js';
import { RespServer } from '../connections/resp-server.js';
import { NO_MACHINE, NO_SUPERVISOR } from '../machine.js';
import { ClientPause, KeylessTracking } from './client-control.js';
import { sentinelGroups, writeValue } from './commands.js';
import { loadSentinelLines, saveSentinelFile } from './config-file.js';
import { EffectRunner, type EffectTarget } from './effect-runner.js';
import { sentinelInfo } from './info.js';
import type { SentinelSystem } from './system.js';

export class SentinelClient extends BaseClient {
  declare readonly node: SentinelServer;
}

export class SentinelServer extends RespServer<SentinelClient> implements EffectTarget {
  readonly mode = 'sentinel';
  readonly dispatcher: ConnectionDispatcher<SentinelClient> = new ConnectionDispatcher(
    this.table,
    this.out,
    new ClientChecks<SentinelClient>(this),
  );
  readonly core: Sentinel;
  readonly runner: EffectRunner = new EffectRunner(this);
  readonly clientControl: ClientPause<SentinelClient>;
  readonly tracking: KeylessTracking = new KeylessTracking((id) => this.clients.all.has(id));
  readonly rates = { commands: new Rate(), input: new Rate(), output: new Rate() };
  readonly startedAt: number;
  /** The first invalid `sentinel` line of the file. The server must not be started if there is one. */
  readonly loadFailure: LoadFailure | null;
  machine = NO_MACHINE;
  supervisor = NO_SUPERVISOR;
  /** The client whose SENTINEL command is running and has no reply yet. */
  private caller: SentinelClient | null = null;

  constructor(
    host: Host,
    config: Config,
    readonly system: SentinelSystem,
  ) {
    super(host, config, sentinelGroups());
    this.startedAt = host.monotonicMs();
    this.clientControl = new ClientPause(host, (client) => this.replyToBlocked(client, () => {}));
    const environment = {
      profile: config.profile,
      logLevel: () => config.loglevel,
      random: () => host.random(),
      isExecutable: (path: string) => system.isExecutable(path),
      port: () => (config.tlsReplication && config.tlsPort !== 0 ? config.tlsPort : config.port),
      password: () => config.requirepass ?? '',
    };
    this.core = new Sentinel(environment, this.startedAt);
    this.loadFailure = loadSentinelLines(this.core, config);
    for (const [from, to] of config.renamedCommands)
      this.table.rename(Buffer.from(from, 'latin1'), Buffer.from(to, 'latin1'));
  }

  override start(): void {
    super.start();
    this.runner.dispatch({ kind: 'Start' });
    this.tickCore();
  }

  private tickCore(): void {
    this.runner.dispatch({ kind: 'Tick' });
    this.host.after(this.core.nextTickMs(), () => this.tickCore());
  }

  protected override tick(): void {
    super.tick();
    const now = this.host.monotonicMs();
    this.rates.commands.sample(this.dispatcher.processed, now);
    this.rates.input.sample(this.requestHandler.receivedBytes, now);
    this.rates.output.sample(this.replyQueue.sentBytes, now);
  }

  createClient(id: number, link: Connection, nowMs: number): SentinelClient {
    return new SentinelClient(id, this, link, nowMs);
  }

  override execute(request: Request, client: SentinelClient): void {
    if (!this.clientControl.postpones(client, this.table.flags[request.command] ?? 0)) super.execute(request, client);
  }

  override gone(client: SentinelClient): void {
    this.clientControl.postponed.delete(client);
    super.gone(client);
  }

  /** Runs a SENTINEL subcommand. If the reply depends on a DNS lookup, the client waits for it. */
  runCommand(client: SentinelClient, args: readonly string[]): void {
    this.caller = client;
    this.runner.dispatch({ kind: 'Command', client: client.id, args });
    if (this.caller !== null) client.waiting = true;
    this.caller = null;
  }

  /** Returns the INFO text. `sections` holds section names in lower case. */
  info(sections: readonly string[]): string {
    return sentinelInfo(this, sections);
  }

  shutDown(): void {
    this.log('warning', 'User requested shutdown...');
    this.supervisor.notify('STOPPING=1');
    this.machine.cleanUp();
    this.log('warning', 'Sentinel is now ready to exit, bye bye...');
    this.machine.exit(0);
  }

  // ── effects ───────────────────────────────────────────────────────────────

  save(): string | null {
    const users = this.access.users.all().map((user) => `${user.name} ${user.describe()}`);
    return saveSentinelFile(this.host.files, this.config, this.core, users);
  }

  reply(id: number, value: Value): void {
    if (this.caller?.id === id) {
      this.caller = null;
      return writeValue(this.out, value);
    }
    const client = this.clients.all.get(id);
    // The client's next commands would start a step while the effects of this one are still being performed.
    if (client !== undefined)
      this.host.endOfIteration(() => this.replyToBlocked(client, (out) => writeValue(out, value)));
  }

  publish(channel: string, message: string): void {
    this.pubsub.broadcast(channel, Buffer.from(message, 'latin1'));
  }

  setLogLevel(level: string): void {
    this.config.change(['loglevel', level], { isLocal: true, isLoading: false });
  }

  exit(code: number): void {
    this.machine.exit(code);
  }
}
