/** Keeps an instance connected, and sends it the periodic PING, INFO and hello. */
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { HELLO_CHANNEL, sendHello } from './hello.js';
import { closeConnection, connect, isAwaiting, send, sendOn } from './links.js';
import type { Instance, Server } from './model.js';
import { lookUp, needsLookup } from './names.js';
import { onInfo } from './roles.js';
import type { State } from './state.js';

/** No periodic command is added to a connection with this many unanswered ones. */
const MAX_PENDING = 100;
/** The INFO period for replicas while their primary is down, or while they have no link to a primary. */
const FAILURE_INFO_MS = 1000;
/** The INFO period for a replica whose change of role a failover is waiting for. */
const WAITING_INFO_MS = 50;

export function textOf(reply: Reply | undefined): string | null {
  return reply instanceof Uint8Array ? reply.toString('latin1') : null;
}

export function monitor(state: State, instance: Instance): void {
  reconnect(state, instance);
  const { now, periods } = state;
  const { link, primary } = instance;
  const { command } = link;
  if (command === null || command.pending.length >= MAX_PENDING * link.refcount) return;
  if (instance.kind !== 'sentinel') requestInfo(state, instance);
  const pingMs = Math.min(primary.options['down-after-milliseconds'], periods['ping-period']);
  if (now - link.lastReplyAt > pingMs && now - link.lastPingAt > pingMs / 2) ping(state, instance);
  // During its FAILOVER a server postpones PUBLISH like a write, and every later command would wait for it.
  const isPaused =
    instance.kind === 'slave'
      ? instance.info?.isFailingOver === true
      : instance === primary && (primary.failover?.handover ?? null) !== null;
  if (command.isUp && !isPaused && now - instance.helloSentAt > periods['publish-period'])
    sendHello(state, instance, command.localHost);
}

function reconnect(state: State, instance: Instance): void {
  const { link, address } = instance;
  const needsSubscription = instance.kind !== 'sentinel' && link.subscription === null;
  if ((link.command !== null && !needsSubscription) || address.port === 0) return;
  if (state.now - link.lastAttemptAt < state.periods['ping-period']) return;
  if (link.command === null && isWaitingForLookup(state, instance)) return;
  link.lastAttemptAt = state.now;
  link.lookupAt = null;
  if (address.ip === '') {
    link.connectError = `cannot resolve ${address.host}`;
    return;
  }
  if (link.command === null) {
    connect(state, instance, 'command');
    ping(state, instance);
    if (instance.kind !== 'sentinel') instance.needsInfo = true; // the server may have restarted
  }
  if (needsSubscription) subscribe(state, instance);
}

/**
 * Resolves a name again before each reconnect, because its old address may now belong to another server. If DNS is
 * slow, the old address is used well before the instance would count as down.
 */
function isWaitingForLookup(state: State, { link, address, primary }: Instance): boolean {
  if (!needsLookup(state, address.host)) return false;
  if (link.lookupAt === null) lookUp(state, address.host);
  link.lookupAt ??= state.now;
  if (state.names.get(address.host.toLowerCase())?.isPending !== true) return false;
  const limitMs = Math.min(state.periods['ping-period'], primary.options['down-after-milliseconds'] / 4);
  return address.ip === '' || state.now - link.lookupAt < limitMs;
}

function subscribe(state: State, instance: Instance): void {
  const connection = connect(state, instance, 'subscription');
  sendOn(state, connection, instance, ['SUBSCRIBE', HELLO_CHANNEL], (reply) => {
    if (!(reply instanceof ReplyError)) return;
    instance.link.replyError = reply.text;
    closeConnection(state, connection);
  });
}

function ping(state: State, instance: Instance): void {
  const { link } = instance;
  link.lastPingAt = state.now;
  link.unansweredPingAt ??= state.now;
  send(state, instance, ['PING'], (reply) => {
    const text = reply instanceof ReplyError ? reply.text : (textOf(reply) ?? '');
    link.lastReplyAt = state.now;
    if (/^(PONG|LOADING|MASTERDOWN)/.test(text)) {
      link.lastValidReplyAt = state.now;
      link.unansweredPingAt = null;
      if (link.subscription !== null || instance.kind === 'sentinel') link.replyError = '';
      if (instance.kind === 'master' && text.startsWith('PONG')) instance.rebootedAt = null;
      return;
    }
    link.replyError = text;
    if (text.startsWith('BUSY') && instance.downAt !== null && !instance.isScriptKillSent) {
      instance.isScriptKillSent = true;
      send(state, instance, ['SCRIPT', 'KILL']);
    }
  });
}

function requestInfo(state: State, server: Server): void {
  const periodMs = infoPeriodOf(state, server);
  // An INFO that was answered with an error is repeated, but not on every tick.
  const isDue =
    state.now - server.infoAt > periodMs && state.now - server.infoSentAt > Math.min(periodMs, FAILURE_INFO_MS);
  if (!server.needsInfo && (!isDue || isAwaiting(server, 'INFO'))) return;
  server.needsInfo = false;
  server.infoSentAt = state.now;
  send(state, server, ['INFO'], (reply) => {
    const text = textOf(reply);
    if (text !== null) onInfo(state, server, text);
  });
}

function infoPeriodOf({ periods }: State, server: Server): number {
  if (server.kind === 'master') return periods['info-period'];
  const { failover, downAt } = server.primary;
  const isBeingPromoted = failover?.promoted === server && failover.state === 'wait_promotion';
  if (isBeingPromoted || server.reconfiguration === 'sent' || server.reconfiguration === 'inprog')
    return WAITING_INFO_MS;
  const isUrgent = downAt !== null || failover !== null || server.info?.isLinkUp === false;
  return isUrgent ? Math.min(FAILURE_INFO_MS, periods['info-period']) : periods['info-period'];
}

/** Closes connections that have gone silent, because a new one may work where the old one is stuck. */
export function closeSilentConnections(state: State, { link, primary }: Instance): void {
  const { now, periods } = state;
  const { command, subscription, unansweredPingAt } = link;
  const minAgeMs = periods['min-link-reconnect-period'];
  const silentMs = unansweredPingAt === null ? 0 : now - Math.max(unansweredPingAt, link.lastReplyAt);
  if (
    command !== null &&
    now - command.openedAt > minAgeMs &&
    silentMs > primary.options['down-after-milliseconds'] / 2
  )
    closeConnection(state, command);
  if (subscription === null || now - subscription.openedAt <= minAgeMs) return;
  // The subscription receives at least this sentinel's own hello messages.
  if (now - subscription.lastReceivedAt > periods['publish-period'] * 3) closeConnection(state, subscription);
}
