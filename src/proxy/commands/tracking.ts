/**
 * Client-side caching. A tracking client uses private links, on which the nodes track its keys themselves. A RESP2 link
 * cannot receive invalidations, so it redirects them to a RESP3 link to the same node.
 *
 * A node forgets the tracked keys when a link closes. The client is then told to drop its whole cache, and also when
 * the slots change.
 */
import { ERRORS } from '../../base/errors.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { Link, LinkOwner } from '../backend/link.js';
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, callAll, type Handler, replyOf, type Task } from '../clients/task.js';
import { bulk, bulks, decode, elementsOf, error, integer, isError, lineOf, map, nil, OK, push } from '../frames.js';
import { NOT_AN_INTEGER, SYNTAX_ERROR, textOf } from '../frames.js';
import { ARGUMENT_HEAP_BYTES } from '../memory.js';
import type { CommandSpec } from '../routing/catalog.js';
import { integerOf } from './arguments.js';

const CHANNEL = '__redis__:invalidate';
const MODES = ['bcast', 'optin', 'optout', 'noloop'] as const;
const ALL_KEYS = nil(3);

interface TrackingOptions extends Record<(typeof MODES)[number], boolean> {
  redirect: number;
  prefixes: string[];
  /** True after BCAST without PREFIX. A node then adds the empty prefix, even if it overlaps with earlier ones. */
  hasAllKeys: boolean;
}

export class Tracking {
  /** True after CLIENT CACHING, until the next command or the end of the next transaction. */
  hasCachingFlag = false;
  skipsCurrentRequest = false;
  /** False until CLIENT TRACKING has succeeded. */
  isStarted = false;
  private readonly redirectLinks = new Set<Link>();
  /** The REDIRECT arguments of each RESP2 link. */
  private readonly redirects = new WeakMap<Link, string[]>();
  private checksum: number;

  constructor(
    private readonly client: ProxyClient,
    public options: TrackingOptions,
  ) {
    this.checksum = client.proxy.map.checksum;
    client.proxy.listeners.add(client);
  }

  get heapBytes(): number {
    return this.options.prefixes.reduce((sum, { length }) => sum + length + ARGUMENT_HEAP_BYTES, 0);
  }

  /** Returns true if the keys of the request must not be tracked. */
  beginRequest({ name }: CommandSpec): boolean {
    const { optin, optout } = this.options;
    if (name.startsWith('client') || name === 'multi') return (this.skipsCurrentRequest = false);
    this.skipsCurrentRequest = this.hasCachingFlag ? optout : optin;
    this.hasCachingFlag = false;
    return this.skipsCurrentRequest;
  }

  /** A refused command also uses up CLIENT CACHING (`resetClient`). */
  onRefusal(name: string): void {
    if (!name.startsWith('client|') && this.client.transaction === null) this.hasCachingFlag = false;
  }

  connect(node: BackendNode): Link {
    const { proxy, login, resp } = this.client;
    const command = commandFor(this.options);
    const pair: Link[] = [];
    let isTracking = false;
    const onClose = (closed: Link): void => {
      this.redirectLinks.delete(closed);
      if (isTracking) this.invalidate(ALL_KEYS);
      isTracking = false;
      for (const other of pair) other.close('the link for invalidations was closed');
    };
    const owner: LinkOwner = {
      onClose,
      onPush: (_link, frame) => this.onPush(node, frame),
      onLoginRefused: (reply) => this.client.onLoginRefused(reply),
    };
    const link = proxy.links.connect(node, login, resp, owner);
    const onEnabled = (reply: Buffer): void => {
      if (isError(reply)) return link.reject(reply);
      isTracking = true;
      if (this.options.bcast) this.invalidate(ALL_KEYS); // changes on this node went unreported until now
    };
    if (resp === 3) link.prepare(command, onEnabled);
    else {
      const target = proxy.links.connect(node, login, 3, owner);
      const release = link.hold();
      pair.push(link, target);
      this.redirectLinks.add(target);
      target.prepare(['CLIENT', 'ID'], (id) => {
        if (isError(id)) return link.reject(id);
        const redirect = ['REDIRECT', lineOf(id)];
        this.redirects.set(link, redirect);
        link.prepare([...command, ...redirect], onEnabled);
        release();
      });
    }
    return link;
  }

  /** Applies a repeated CLIENT TRACKING ON to the open links, so that the nodes keep the tracked keys. */
  *update(options: TrackingOptions): Task {
    const { client } = this;
    const earlier = this.options;
    for (const link of client.privateLinks.all) if (link.state !== 'ready') link.close('tracking has changed');
    const requests = client.privateLinks.all.map((link) => ({
      command: [...commandFor(options), ...(this.redirects.get(link) ?? [])],
      node: link.node,
    }));
    const prefixes = [...new Set([...earlier.prefixes, ...options.prefixes])];
    this.options = { ...options, prefixes, hasAllKeys: earlier.hasAllKeys || options.hasAllKeys };
    // A link that fails is replaced by one with the new options.
    const refused = (yield* callAll(client, requests)).find((call) => call.failure === null && isError(replyOf(call)));
    if (refused === undefined) return OK;
    this.options = earlier;
    return replyOf(refused);
  }

  /** Called periodically. */
  renew(): void {
    const { proxy, privateLinks } = this.client;
    if (this.checksum !== proxy.map.checksum) this.invalidate(ALL_KEYS);
    this.checksum = proxy.map.checksum;
    if (this.options.bcast) for (const node of proxy.map.primaries) if (node.isUsable) privateLinks.to(node);
  }

  /** Called after the private links were replaced. */
  restart(): void {
    this.close();
    this.invalidate(ALL_KEYS);
  }

  close(): void {
    for (const link of this.redirectLinks) {
      link.owner = {};
      link.close('tracking has ended');
    }
    this.redirectLinks.clear();
  }

  private onPush(node: BackendNode, frame: Buffer): boolean {
    if (this.options.bcast && !node.isPrimary) return false; // a replica repeats the broadcasts of its primary
    const [type, keys] = elementsOf(frame);
    if (textOf(decode(type)) === 'invalidate') this.invalidate(keys.toString('latin1'));
    return false;
  }

  private invalidate(keys: string): void {
    const { proxy, id } = this.client;
    const target = this.options.redirect || id;
    if (!this.isStarted) return;
    const isLocal = (target - 1) % proxy.workers.count === proxy.workers.index;
    if (!isLocal) proxy.workers.askOthers({ kind: 'invalidate', id: target, keys }, () => {});
    else if (proxy.clients.has(target)) deliverInvalidation(proxy.clients.get(target), keys);
    else if (this.client.resp === 3) this.client.push(push(3, [bulk('tracking-redir-broken'), integer(target)]));
  }
}

function commandFor({ bcast, optin, optout, noloop, prefixes, hasAllKeys }: TrackingOptions): string[] {
  // OPTIN is expressed as OPTOUT, because CLIENT CACHING YES cannot be combined with ASKING.
  const modes = Object.entries({ bcast, optout: optin || optout, noloop }).filter(([, isOn]) => isOn);
  const filters = hasAllKeys ? [] : prefixes.flatMap((prefix) => ['PREFIX', prefix]);
  return ['CLIENT', 'TRACKING', 'ON', ...modes.map(([mode]) => mode), ...filters];
}

export function deliverInvalidation(client: ProxyClient | undefined, keys: string): void {
  if (client?.resp === 3) client.push(push(3, [bulk('invalidate'), keys]));
  else if (client?.subscriptions?.isActive === true)
    client.push(push(2, [bulk('message'), bulk(CHANNEL), keys === ALL_KEYS ? nil(2) : keys]));
}

export function* clientTracking(client: ProxyClient, [, , state = '', ...args]: readonly string[]): Task {
  const options = yield* parseOptions(client, args);
  if (typeof options === 'string') return options;
  if (!/^(on|off)$/i.test(state)) return SYNTAX_ERROR;
  const earlier = client.tracking;
  if (state.length === 3) {
    if (earlier !== null) replaceTracking(client, null);
    return OK;
  }
  const conflict = findConflict(options, earlier?.options ?? options);
  if (conflict !== null) return error(conflict);
  if (earlier !== null) return yield* earlier.update(options);
  const tracking = new Tracking(client, options);
  replaceTracking(client, tracking);
  // The handshake of a link enables tracking. If the node refuses it, the link closes with the node's error.
  const slots = client.proxy.map.primaries.map((node) => node.firstSlot).filter((slot) => slot >= 0);
  const requests = (options.bcast ? slots : [-1]).map((slot) => ({ command: ['PING'], slot, isRepeatable: true }));
  const failed = (yield* callAll(client, requests)).find(
    (call) => call.link?.state !== 'ready' || call.failure !== null,
  );
  tracking.isStarted = true;
  if (failed !== undefined) replaceTracking(client, null);
  return failed === undefined ? OK : replyOf(failed);
}

function replaceTracking(client: ProxyClient, tracking: Tracking | null): void {
  client.tracking?.close();
  client.privateLinks.close();
  client.tracking = tracking;
  client.links = client.privateLinks;
}

function* parseOptions(client: ProxyClient, args: readonly string[]): Task<TrackingOptions | string> {
  const options: TrackingOptions = {
    bcast: false,
    optin: false,
    optout: false,
    noloop: false,
    redirect: 0,
    prefixes: [],
    hasAllKeys: false,
  };
  for (let i = 0; i < args.length; i++) {
    const word = args[i].toLowerCase();
    const mode = MODES.find((name) => name === word);
    if (mode !== undefined) options[mode] = true;
    else if (word === 'prefix' && i + 1 < args.length) options.prefixes.push(args[++i]);
    else if (word === 'redirect' && i + 1 < args.length) {
      if (options.redirect !== 0) return error(ERRORS.ONE_REDIRECT);
      if (Number.isNaN(integerOf(args[++i]))) return NOT_AN_INTEGER;
      options.redirect = Number(args[i]);
      const found = yield* askWorkers(client, { kind: 'list-clients', filter: [{ name: 'id', values: [args[i]] }] });
      if (found.join('') === '') return error(ERRORS.NO_REDIRECT);
    } else return SYNTAX_ERROR;
  }
  options.hasAllKeys = options.bcast && options.prefixes.length === 0;
  return options;
}

function findConflict({ bcast, optin, optout, prefixes }: TrackingOptions, earlier: TrackingOptions): string | null {
  if (!bcast && prefixes.length > 0) return ERRORS.PREFIX_WITHOUT_BCAST;
  if (bcast !== earlier.bcast) return ERRORS.SWITCHED_BCAST;
  if (bcast && (optin || optout)) return ERRORS.OPT_WITH_BCAST;
  if (optin && optout) return ERRORS.OPTIN_WITH_OPTOUT;
  return (optin && earlier.optout) || (optout && earlier.optin) ? ERRORS.SWITCHED_OPT : null;
}

export const clientCaching: Handler = ({ tracking }, [, , written = '']) => {
  const value = written.toUpperCase();
  if (tracking === null) return error(ERRORS.CACHING_UNTRACKED);
  if (value !== 'YES' && value !== 'NO') return SYNTAX_ERROR;
  if (value === 'YES' && !tracking.options.optin) return error(ERRORS.CACHING_YES);
  if (value === 'NO' && !tracking.options.optout) return error(ERRORS.CACHING_NO);
  tracking.hasCachingFlag = true;
  return OK;
};

export const clientTrackingInfo: Handler = ({ tracking, resp }) => {
  const flags: string[] = tracking === null ? ['off'] : ['on', ...MODES.filter((mode) => tracking.options[mode])];
  if (tracking?.hasCachingFlag === true) flags.splice(2, 0, tracking.options.optin ? 'caching-yes' : 'caching-no');
  const prefixes = new Set(tracking?.options.prefixes);
  if (tracking?.options.hasAllKeys === true) prefixes.add('');
  return map(resp, {
    flags: (resp === 3 ? '~' : '*') + bulks(flags).slice(1),
    redirect: integer(tracking?.options.redirect ?? -1),
    prefixes: bulks([...prefixes].sort()),
  });
};
