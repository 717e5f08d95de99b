/**
 * The proxy of `startCluster({ proxy: true })`. It runs in the test's process. Like the clients that it serves, it uses
 * real time, even if the nodes' clock is manual.
 */
import type { Server as Listener } from 'node:net';
import { bytesOfText, percentEncoded } from '../base/raw-text.js';
import { byteString, decodeText } from '../base/text.js';
import { ClusterProxy } from '../proxy/proxy.js';
import { defaultSettings, type Settings } from '../proxy/settings.js';
import { openProxyPorts, serverConfigOf } from '../server/proxy/listeners.js';
import { RealHost } from '../server/real-host.js';
import { proxyBackend } from '../server/rest/proxy-backend.js';
import { openRestPort } from '../server/rest/rest-port.js';
import { Tls } from '../server/tls/tls.js';
import { createRestEndpoint } from '../deploy/rest-endpoint.js';
import { SextetError } from './error.js';
import { EmbeddedHost } from './in-process/host.js';
import { VirtualClock } from './in-process/virtual-clock.js';
import { withHiddenTokens, withSummary } from './inspect.js';
import { freePorts, HOST, requireUnshared } from './ports.js';
import type * as api from './public.js';

/** Another process can take a free port before the proxy binds it. */
const MAX_ATTEMPTS = 3;

export interface ProxyTarget {
  readonly addresses: readonly { host: string; port: number }[];
  /** The host that clients use. */
  readonly host: string;
  readonly password: string | undefined;
  readonly certificates: api.TlsFiles | undefined;
  /** Executes a command on any primary. */
  command(name: Buffer): Promise<unknown>;
  readonly port: number | undefined;
  readonly rest: api.RestOptions | null;
}

export class EmbeddedProxy {
  rest: api.RestEndpoint | undefined;
  private readonly listeners: Listener[] = [];
  private readonly host: EmbeddedHost;
  private readonly proxy: ClusterProxy;
  private port = 0;

  constructor(
    private readonly target: ProxyTarget,
    onLog?: api.CommonOptions['onLog'],
  ) {
    const context = { realHost: new RealHost({ log() {} }, ''), clock: new VirtualClock() };
    this.host = new EmbeddedHost(context, context.realHost.files, []);
    this.host.onLog = (level, message) => onLog?.({ level, message, port: this.port, role: 'proxy' });
    const shutDown = (): void => this.stop();
    this.proxy = new ClusterProxy(this.host, {
      settings: settingsFor(target),
      entryPoints: target.addresses,
      shutDown,
      // The proxy refuses the command itself. Only a node that receives it logs which profile or module has it.
      onUnknownCommand: (name) => void target.command(Buffer.from(name, 'latin1')).catch(() => {}),
    });
  }

  get endpoint(): api.ProxyEndpoint {
    const { host, password, certificates } = this.target;
    const login = password === undefined ? '' : `default:${percentEncoded(password)}@`;
    const address = `${host}:${this.port}`;
    const url = `${certificates ? 'rediss' : 'redis'}://${login}${address}`;
    return withSummary({ host, port: this.port, url }, 'ProxyEndpoint', { address });
  }

  async start(): Promise<void> {
    const { proxy, host } = this;
    const notes: string[] = [];
    const note = (text: string): void => void (this.listeners.length === 0 && notes.push(decodeText(text)));
    const opened = (listener: Listener): void => {
      listener.unref().on('connection', (socket) => socket.unref());
      listener.once('listening', () => this.listeners.push(listener));
    };
    await requireUnshared([this.target.port]);
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      this.port = this.target.port || (await freePorts(1, host.random))[0]!;
      proxy.settings[this.target.certificates ? 'tls-port' : 'port'] = this.port;
      const config = serverConfigOf(proxy.settings);
      if (typeof config === 'string') throw new SextetError('START_FAILED', config);
      const tls = new Tls(config, note);
      host.tls = tls;
      if (!tls.begin()) break;
      const problems = attempt > 1 ? null : await new Promise<string[] | null>((done) => proxy.start(done));
      for (const problem of problems ?? []) note(problem);
      if (problems !== null) break;
      if (await openProxyPorts(proxy, config, { tls, note, opened, isEmbedded: true })) return this.startRest(opened);
    }
    throw new SextetError('START_FAILED', `Cannot start the proxy: ${notes.join('\n')}`);
  }

  private async startRest(opened: (listener: Listener) => void): Promise<void> {
    const { rest } = this.target;
    if (rest === null) return;
    await requireUnshared([rest.port]);
    const notes = new Set<string>();
    const note = (text: string): void => void notes.add(decodeText(text));
    const { settings } = this.proxy;
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      this.rest = withHiddenTokens(createRestEndpoint(rest.port || (await freePorts(1, this.host.random))[0]!, rest));
      settings['rest-bind'] = HOST;
      settings['rest-port'] = this.rest.port;
      settings['rest-token'] = this.rest.token;
      settings['rest-readonly-token'] = this.rest.readOnlyToken;
      if (await openRestPort(proxyBackend(this.proxy), { note, opened })) return;
    }
    throw new SextetError('START_FAILED', `Cannot open the REST endpoint: ${[...notes].join('\n')}`);
  }

  stop(): void {
    for (const listener of this.listeners) listener.close();
    this.proxy.stop();
    this.host.stop();
  }
}

function settingsFor({ password, certificates }: ProxyTarget): Settings {
  const settings = { ...defaultSettings(), port: 0, bind: HOST, 'enable-cross-slot': true };
  if (password !== undefined)
    Object.assign(settings, { auth: bytesOfText(password).toString('latin1'), 'require-client-auth': true });
  if (certificates === undefined) return settings;
  return {
    ...settings,
    'tls-cluster': true,
    'tls-auth-clients': 'no',
    'tls-cert-file': byteString(certificates.cert),
    'tls-key-file': byteString(certificates.key),
    'tls-ca-cert-file': byteString(certificates.ca),
  };
}
