/** The Sentinel core: turns each event into effects. `step.ts` describes the contract. */
import type { Reply } from '../resp/reply-parser.js';
import { type Directive, directivesOf, loadDirectives } from './directives.js';
import { checkObjectivelyDown, checkSubjectivelyDown } from './down.js';
import { askPeers } from './failover/election.js';
import { advanceFailover, startFailoverIfNeeded } from './failover/failover.js';
import { onHello } from './hello.js';
import { closeConnection, closeRetiredConnections, forgetConnection } from './links.js';
import { type Connection, instancesOf, type Primary } from './model.js';
import { closeSilentConnections, monitor, textOf } from './monitor.js';
import { expireNames, onResolved } from './names.js';
import { runCommand } from './operator/commands.js';
import { noteReply } from './refusals.js';
import { State } from './state.js';
import type { Clocks, Effect, Environment, Event } from './step.js';

/** The interval between attempts to write a file that could not be saved. */
const SAVE_RETRY_MS = 10_000;

export class Sentinel {
  readonly state: State;
  private hasStarted = false;

  constructor(environment: Environment, monotonicMs: number) {
    this.state = new State(environment, monotonicMs);
  }

  /** Applies the `sentinel` lines of the file, before `Start`. Returns the first invalid line, or null. */
  load(lines: readonly (readonly string[])[]): ReturnType<typeof loadDirectives> {
    return loadDirectives(this.state, lines);
  }

  directives(): Directive[] {
    return directivesOf(this.state);
  }

  /** Returns the delay until the next `Tick`. It is random, so that sentinels rarely start elections together. */
  nextTickMs(): number {
    return 50 + this.state.environment.random() * 50;
  }

  step(event: Event, now: Clocks): Effect[] {
    const { state } = this;
    const stalledMs = now.monotonicMs - state.now;
    state.now = now.monotonicMs;
    state.wallMs = now.wallMs;
    // A client can send a command as soon as the port is open, which is shortly before the Start event.
    if (!this.hasStarted) start(state);
    else if (stalledMs > state.periods['tilt-trigger']) enterTilt(state, stalledMs);
    this.hasStarted = true;
    handle(state, event);
    return state.effects.splice(0);
  }
}

function handle(state: State, event: Event): void {
  switch (event.kind) {
    case 'Start':
      return;
    case 'Tick':
      return tick(state);
    case 'Connected':
    case 'Received':
    case 'Closed':
      return onConnectionEvent(state, event);
    case 'Saved':
      return onSaved(state, event.error);
    case 'Resolved':
      return onResolved(state, event.host, event.ips);
    case 'ScriptStarted':
      return state.scripts.started(event.job, event.pid);
    case 'ScriptExited':
      return state.scripts.exited(event.job, event.code, event.signal);
    case 'Command':
      return runCommand(state, event.client, event.args);
    case 'Hello':
      return onHello(state, event.message);
    default:
      return event satisfies never;
  }
}

function start(state: State): void {
  if (state.myId === '') {
    state.myId = Array.from({ length: 40 }, () => Math.floor(state.environment.random() * 16).toString(16)).join('');
    state.save();
  }
  state.log('warning', `Sentinel ID is ${state.myId}`);
  for (const primary of state.primaries.values())
    state.emit('warning', '+monitor', primary, `quorum ${primary.quorum}`);
}

/**
 * After a stall, every instance seems to have been silent. In TILT mode the sentinel keeps monitoring, but it does not
 * act until its view is current again.
 */
function enterTilt(state: State, stalledMs: number): void {
  state.tilt = { since: state.now, stalledMs };
  state.emitText('warning', '+tilt', '#tilt mode entered');
  state.log(
    'warning',
    `The process did not run for ${Math.floor(stalledMs)} ms: it was suspended, or blocked by its disk.`,
  );
}

function tick(state: State): void {
  if (state.tilt !== null && state.now - state.tilt.since >= state.periods['tilt-period']) {
    state.tilt = null;
    state.tiltEndedAt = state.now;
    state.emitText('warning', '-tilt', '#tilt mode exited');
  }
  for (const primary of state.primaries.values()) {
    if (state.tilt === null)
      for (const instance of instancesOf(primary)) {
        closeSilentConnections(state, instance);
        checkSubjectivelyDown(state, instance);
      }
    advance(state, primary);
  }
  closeRetiredConnections(state);
  expireNames(state);
  state.scripts.tick();
  if (state.saveFailure !== null && state.now - state.saveFailure.at > SAVE_RETRY_MS) state.save();
}

/** Acts on what is known about a primary, and sends the commands that are due. */
function advance(state: State, primary: Primary): void {
  if (primary.isRemoved) return;
  if (state.tilt === null) {
    askPeers(state, primary);
    checkObjectivelyDown(state, primary);
    startFailoverIfNeeded(state, primary);
    advanceFailover(state, primary);
  }
  for (const instance of instancesOf(primary)) monitor(state, instance);
}

function onConnectionEvent(state: State, event: Extract<Event, { connection: number }>): void {
  const connection = state.connections.get(event.connection);
  if (connection === undefined) return;
  const { instance } = connection;
  if (event.kind === 'Received') return onReceived(state, connection, event.reply);
  if (event.kind === 'Connected') {
    connection.isUp = true;
    connection.localHost = event.localHost;
    instance.link.connectError = '';
  } else {
    forgetConnection(state, connection);
    if (!connection.isUp) {
      instance.link.connectError = event.reason || 'the connection failed';
      const type = connection.kind === 'command' ? '-cmd-link-reconnection' : '-pubsub-link-reconnection';
      state.emit('debug', type, instance, `#${instance.link.connectError}`);
    }
  }
  advance(state, instance.primary);
}

function onReceived(state: State, connection: Connection, reply: Reply): void {
  connection.lastReceivedAt = state.now;
  const request = connection.pending.shift();
  if (request === undefined) {
    if (connection.kind === 'command') return closeConnection(state, connection); // a reply without a request
    const [type, , message] = Array.isArray(reply) ? (reply as readonly Reply[]).map(textOf) : [];
    if (type === 'message' && typeof message === 'string') onHello(state, message);
    return;
  }
  if (request.instance.isRemoved || connection.retiredAt !== null) return;
  noteReply(state, request.instance, request.command, reply);
  if (request.onReply === undefined) return;
  request.onReply(reply);
  advance(state, request.instance.primary);
}

function onSaved(state: State, error: string | null): void {
  const waiting = state.afterSave ?? [];
  state.afterSave = null;
  state.saveFailure = error === null ? null : { at: state.now, error };
  if (error === null) state.log('notice', 'Sentinel new configuration saved on disk');
  else state.log('warning', `The state is only in memory, because writing the config file failed: ${error}`);
  for (const then of waiting) then(error === null);
}
