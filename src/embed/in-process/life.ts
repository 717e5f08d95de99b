/**
 * One run of an in-process node, with its listeners and client sockets.
 *
 *   parse config ▸ create node ▸ join cluster ▸ listen ▸ load data ▸ ready ▸ … ▸ stop
 */
import type { Server as Door, Socket } from 'node:net';
import { displayText } from '../../base/text.js';
import { parseCommandLine } from '../../node/config/command-line.js';
import type { Config } from '../../node/config/config.js';
import { startRefusal } from '../../node/config/unserved.js';
import { pagesWorld } from '../../node/config/env.js';
import type { Reply } from '../../resp/reply-reader.js';
import { type BusHost, openBusPort, openClientPorts } from '../../server/net/doors.js';
import { Tls } from '../../server/tls/tls.js';
import { TestError } from '../error.js';
import type { Disturbance } from '../public.js';
import type { Life, Word } from '../server.js';
import { DisturbedNode } from './disturbed-node.js';
import type { EmbeddedHost } from './host.js';
import { InnerClient } from './inner-client.js';

const CONFIG_PATH = '/redis.conf';

export class InnerLife implements Life {
  readonly node: DisturbedNode;
  isOver = false;
  isPaused = false;
  loaded: Promise<void> = Promise.resolve();
  onEnd: () => void = () => {};
  private refuse: (reason: Error) => void = () => {};
  private readonly doors: Door[] = [];
  private readonly guests = new Set<Socket>();
  private console: InnerClient | null = null;

  private constructor(
    private readonly host: EmbeddedHost,
    conf: string,
    sleep: (ms: number) => void,
  ) {
    const config = configOf(conf);
    const followLevel = (): void => void (host.loglevel = config.loglevel);
    followLevel();
    config.onChange(followLevel);
    this.node = new DisturbedNode(host, config);
    this.node.fatal = (reason) => this.die(reason);
    this.node.machine = {
      block: sleep,
      tidy: () => {},
      crash: (what) => this.die(what),
      exit: () => this.end(),
    };
  }

  /** Resolves once the node listens. On failure, releases everything and rejects with the reason. */
  static async begin(host: EmbeddedHost, conf: string, sleep: (ms: number) => void): Promise<InnerLife> {
    const life = new InnerLife(host, conf, sleep);
    try {
      await life.open();
      return life;
    } catch (error) {
      life.end();
      throw error;
    }
  }

  private async open(): Promise<void> {
    const { node } = this;
    const refusal =
      node.access.refusal ?? startRefusal(node.config) ?? (node.config.clusterEnabled ? node.join() : null);
    if (refusal !== null) throw new TestError(refusal.join('\n'));
    const notes: string[] = [];
    const note = (text: string): void => {
      notes.push(text);
      this.host.log.log('warning', text);
    };
    const tls = new Tls(node.config, note);
    this.host.tls = tls;
    const porter = { tls, note, needsSockets: true, opened: (door: Door) => this.opened(door) };
    if (!tls.begin() || !(await openClientPorts(node, porter)) || !(await openBusPort(this.bus, porter)))
      throw new TestError(notes.join('\n'));
    this.loaded = new Promise((ready, refuse) => {
      this.refuse = refuse;
      node.start(ready);
    });
  }

  /** The node's cluster bus handlers, wrapped so that a pause defers inbound links. */
  private get bus(): BusHost {
    const { config, membership } = this.node;
    if (membership === null) return { config, membership };
    return { config, membership: { accept: (link) => this.host.heardAwake(() => membership.accept(link)) } };
  }

  private opened(door: Door): void {
    this.doors.push(door.unref());
    door.on('connection', (guest) => {
      this.guests.add(guest.unref());
      if (this.isPaused) process.nextTick(() => this.isPaused && guest.pause()); // its first read starts in this tick
      guest.once('close', () => this.guests.delete(guest));
    });
  }

  say(words: readonly Word[]): Promise<Reply> {
    if (this.console === null || this.console.isGone) this.console = this.newcomer();
    return this.console.say(words);
  }

  monitor(hear: (line: string) => void): Promise<Reply> {
    const ear = this.newcomer();
    ear.onMessage = (line) => hear(String(line));
    return ear.say(['MONITOR']);
  }

  private newcomer(): InnerClient {
    return new InnerClient(this.node, (run) => this.host.whenAwake(run));
  }

  disturb(command: string, how: Disturbance): void {
    this.node.disturb(command, how);
  }

  calm(): void {
    this.node.calm();
  }

  /** Behaves like SIGSTOP: the kernel still accepts connections and buffers their data. */
  pause(): void {
    this.isPaused = true;
    this.host.standStill();
    for (const guest of this.guests) guest.pause();
  }

  resume(): void {
    this.isPaused = false;
    this.host.goOn();
    for (const guest of this.guests) guest.resume();
  }

  private die(reason: string): void {
    this.node.log('warning', reason);
    this.end();
  }

  end(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.host.end();
    for (const door of this.doors) door.close();
    for (const guest of this.guests) guest.destroy();
    this.console?.lose('The server has stopped');
    this.refuse(new TestError(`The server stopped while loading its data\n${this.host.lines.slice(-3).join('\n')}`));
    this.onEnd();
  }
}

function configOf(conf: string): Config {
  const file = Buffer.from(conf);
  const line = parseCommandLine(
    [CONFIG_PATH],
    pagesWorld((path) => (path === CONFIG_PATH ? file : null)),
  );
  if (line.ok && line.run) return line.config;
  throw new TestError(line.ok ? line.print : displayText(line.stderr || line.log).trim());
}
