/**
 * The connection of `sextet cli`. It follows cluster redirections, and restores the user, the database and the protocol
 * on each new connection. A command whose reply was lost is never sent again.
 *
 * redis-cli reconnects at every redirection. This session keeps the connection that it leaves, and in a long script it
 * predicts the redirections from a slot map. The user sees the same lines.
 */
import { resolveUnknownHost } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { labelOf, type ServerAddress } from '../../client/client-host.js';
import { authArguments, type ConnectionOptions, type Credentials } from '../../client/connection.js';
import { withoutArguments } from '../../client/errors.js';
import { UserError } from '../../system/user-error.js';
import { type Args, ConnectionLostError, ReplyStream } from './reply-stream.js';
import { slotOfSimpleCommand } from './simple-commands.js';
import { errorTextOf, type TypedReply } from './typed-reply.js';

export interface SessionOptions {
  readonly address: ServerAddress;
  readonly credentials: Credentials;
  readonly database: number;
  /** `'preferred'` stays with RESP2 if the server refuses HELLO 3. */
  readonly resp3: 'no' | 'preferred' | 'required';
  readonly followsRedirects: boolean;
  readonly clientName?: string | null;
  readonly connection?: ConnectionOptions;
}

export interface SessionListener {
  onPush(push: TypedReply): void;
  onRedirect(slot: string, to: string): void;
  onWarning(text: string): void;
}

export const MAX_REDIRECTS = 16;
/** A shorter script does not repay the request for the slot map. */
const REDIRECTS_BEFORE_MAP = 16;
/** A node gives these errors before it looks at the slot's owner, so it would not have redirected. */
const PRECEDES_REDIRECT = /^(ERR (wrong number of arg|unknown command)|NOPERM|NOAUTH|CLUSTERDOWN)/;
/** These leave a state in the connection, which redis-cli loses at the next redirection. */
const LOCAL_STATE_COMMAND = /^(client|watch|readonly|asking|hello)$/;
/** These change what `connect` sends. */
const SHARED_STATE_COMMAND = /^(auth|hello|select|reset|script)$/;
/** In RESP3, the reply to these commands is a push. */
const SUBSCRIPTION_COMMAND = /^[ps]?(un)?subscribe$/;

export function commandNameOf([name = '']: Args): string {
  return (typeof name === 'string' ? name.slice(0, 32) : name.toString('utf8', 0, 32)).toLowerCase();
}

export class ClientSession {
  address: ServerAddress;
  database: number;
  /** The mode of SCRIPT DEBUG. A new connection gets it too, or a redirected script would change the real data. */
  debugMode: string | null = null;
  /** True while the server takes the commands of the Lua debugger. */
  isDebugging = false;
  /** The database that MULTI started in, or null outside a transaction. */
  private databaseBeforeMulti: number | null = null;
  private login: Args | null;
  private resp3: SessionOptions['resp3'];
  private current: ReplyStream | null = null;
  private hasLocalState = false;
  /** The connections that a redirection has left, by address. */
  private readonly idle = new Map<string, ReplyStream>();
  private owners: (ServerAddress | undefined)[] | null = null;
  private redirectCount = 0;

  constructor(
    private readonly options: SessionOptions,
    private readonly listener: SessionListener,
  ) {
    this.address = options.address;
    this.database = options.database;
    this.resp3 = options.resp3;
    this.login = authArguments(options.credentials);
  }

  get isConnected(): boolean {
    return this.current?.isOpen === true;
  }

  get isInTransaction(): boolean {
    return this.databaseBeforeMulti !== null;
  }

  /** Returns a session for another node, with the present user, database and protocol. It follows no redirection. */
  sibling(address: ServerAddress): ClientSession {
    const state = { address, database: this.databaseBeforeMulti ?? this.database, resp3: this.resp3 };
    const session = new ClientSession({ ...this.options, ...state, followsRedirects: false }, this.listener);
    session.login = this.login;
    return session;
  }

  /** Returns the open connection, or opens one. */
  async connect(): Promise<ReplyStream> {
    if (this.current?.isOpen) return this.current;
    if (this.isInTransaction) {
      this.disconnect();
      throw new ConnectionLostError('The connection was lost, and the transaction with it');
    }
    const stream = await this.open();
    try {
      if (this.login) await this.prepare(stream, 'AUTH', this.login);
      if (this.database !== 0) await this.prepare(stream, 'SELECT', [String(this.database)]);
      if (this.resp3 !== 'no') await this.prepare(stream, 'HELLO', ['3']);
      if (this.options.clientName) await this.prepare(stream, 'CLIENT', ['SETNAME', this.options.clientName]);
      if (this.debugMode !== null) await this.prepare(stream, 'SCRIPT', ['DEBUG', this.debugMode]);
      return stream;
    } catch (error) {
      this.disconnect();
      throw error;
    }
  }

  private async open(): Promise<ReplyStream> {
    this.isDebugging = this.hasLocalState = false;
    this.current = await ReplyStream.open(this.address, this.options.credentials.tls, this.options.connection);
    return this.current;
  }

  private async prepare(stream: ReplyStream, name: string, args: Args): Promise<void> {
    const { type, bytes } = await this.request(stream, [name, ...args]);
    if (type !== 'error') return;
    const message = `${name} failed: ${withoutArguments({ text: bytes.toString() })}`;
    // Commands must not run in another database than the one that was asked for, nor a script without its debugger.
    if (name === 'SELECT' || name === 'SCRIPT' || (name === 'HELLO' && this.resp3 === 'required'))
      throw new UserError(message);
    this.listener.onWarning(message);
  }

  disconnect(): void {
    this.closeIdle();
    this.current?.close();
    this.current = null;
    this.isDebugging = false;
    this.database = this.databaseBeforeMulti ?? this.database;
    this.databaseBeforeMulti = null;
  }

  moveTo(address: ServerAddress): void {
    this.disconnect();
    this.address = address;
  }

  /** Sends a command and returns its reply. */
  async call(args: Args, followsRedirects = this.options.followsRedirects): Promise<TypedReply> {
    const name = commandNameOf(args);
    if (this.current === null && this.database !== 0 && name === 'auth') return this.logIn(args);
    // Following a redirection inside MULTI would execute the command outside the transaction.
    const follows = followsRedirects && !this.isInTransaction && name !== 'exec';
    let reply = (follows && this.owners && (await this.callOwner(name, args))) || null;
    for (let redirects = 0, isAsking = false; ; redirects++, reply = null) {
      if (reply === null) {
        const stream = this.current?.isOpen ? this.current : await this.connect();
        if (isAsking) await this.request(stream, ['ASKING']);
        reply = await this.request(stream, args, name);
      }
      const redirect = follows && reply.type === 'error' ? parseRedirect(reply.bytes.toString()) : null;
      if (redirect === null || redirects === MAX_REDIRECTS) {
        this.track(name, args, reply);
        return reply;
      }
      if (++this.redirectCount === REDIRECTS_BEFORE_MAP) await this.loadOwners();
      this.switchTo(resolveUnknownHost(redirect.to, this.host));
      this.listener.onRedirect(String(redirect.slot), labelOf(this.address));
      isAsking = redirect.kind === 'ASK';
      if (this.owners && !isAsking) this.owners[redirect.slot] = this.address;
    }
  }

  /** Pipelines commands that neither change the connection's state nor are redirected. */
  async callEach(commands: readonly Args[], onReply: (reply: TypedReply) => void): Promise<void> {
    const stream = await this.connect();
    stream.sendAll(commands);
    for (let left = commands.length; left > 0; ) {
      const reply = stream.poll() ?? (await stream.next());
      if (reply.type === 'push') this.listener.onPush(reply);
      else {
        onReply(reply);
        left--;
      }
    }
  }

  private get host(): string {
    return 'host' in this.address ? this.address.host : 'localhost';
  }

  /** Sends a command to the node that the present one would name. Returns null if it has sent nothing. */
  private async callOwner(name: string, args: Args): Promise<TypedReply | null> {
    const slot = this.hasLocalState ? null : slotOfSimpleCommand(name, args);
    const owner = slot === null ? undefined : this.owners?.[slot];
    // Without an open connection the owner may have failed, and the present node knows its successor.
    const stream = owner && this.idle.get(labelOf(owner));
    if (!owner || !stream?.isOpen) return null;
    const reply = await this.request(stream, args, name);
    if (PRECEDES_REDIRECT.test(errorTextOf(reply))) return reply;
    this.switchTo(owner);
    this.listener.onRedirect(String(slot), labelOf(owner));
    return reply;
  }

  /** CLUSTER SLOTS names each node as MOVED does. If it is refused, the map fills from the redirections. */
  private async loadOwners(): Promise<void> {
    const { items } = await this.request(await this.connect(), ['CLUSTER', 'SLOTS']);
    this.owners = new Array(SLOT_COUNT);
    for (const range of items ?? []) {
      const [from, to, owner] = range.items ?? [];
      const [host = '', port] = (owner?.items ?? []).map(({ bytes }) => bytes.toString());
      const address = resolveUnknownHost({ host, port: Number(port) }, this.host);
      this.owners.fill(address, Number(from?.bytes), Number(to?.bytes) + 1);
    }
  }

  private switchTo(address: ServerAddress): void {
    if (this.hasLocalState) this.current?.close();
    else if (this.current) this.idle.set(labelOf(this.address), this.current);
    const label = labelOf(address);
    this.address = address;
    this.current = this.idle.get(label) ?? null;
    this.idle.delete(label);
    this.isDebugging = this.hasLocalState = false;
  }

  private closeIdle(): void {
    for (const stream of this.idle.values()) stream.close();
    this.idle.clear();
  }

  /** Returns a further reply to the last command, even if the server has closed the connection since. */
  nextReply(): Promise<TypedReply> {
    return this.current?.next() ?? Promise.reject(new ConnectionLostError('The connection is closed'));
  }

  /** The server may refuse SELECT before AUTH, so the next connection selects the database, with this login. */
  private async logIn(args: Args): Promise<TypedReply> {
    const reply = await this.request(await this.open(), args).finally(() => this.disconnect());
    this.track('auth', args, reply);
    return reply;
  }

  private async request(stream: ReplyStream, args: Args, name = ''): Promise<TypedReply> {
    stream.send(args);
    for (;;) {
      const reply = await stream.next();
      if (reply.type !== 'push' || SUBSCRIPTION_COMMAND.test(name)) return reply;
      this.listener.onPush(reply);
    }
  }

  /** Records what a command changed about the connection. */
  private track(name: string, args: Args, { type }: TypedReply): void {
    if (name === 'exec' || (name === 'discard' && type !== 'error')) {
      if (type !== 'array') this.database = this.databaseBeforeMulti ?? this.database;
      this.databaseBeforeMulti = null;
    }
    if (type === 'error') return;
    this.hasLocalState ||= LOCAL_STATE_COMMAND.test(name);
    if (SHARED_STATE_COMMAND.test(name)) this.closeIdle();
    if (name === 'multi') this.databaseBeforeMulti = this.database;
    if (name === 'select') this.database = Number(args[1]);
    if (name === 'script' && commandNameOf(args.slice(1)) === 'debug' && !this.isInTransaction)
      this.debugMode = /^(yes|sync)$/.exec(commandNameOf(args.slice(2)))?.[0] ?? null;
    if (this.debugMode !== null && /^eval(_ro)?$/.test(name) && type === 'array') this.isDebugging = true;
    if (name === 'auth') this.login = args.slice(1);
    if (name === 'hello' && args.length > 1) {
      this.resp3 = String(args[1]) === '3' ? 'required' : 'no';
      const auth = args.findIndex((arg) => commandNameOf([arg]) === 'auth');
      if (auth > 0) this.login = args.slice(auth + 1, auth + 3);
    }
    if (name === 'reset') [this.database, this.databaseBeforeMulti, this.login, this.resp3] = [0, null, null, 'no'];
  }
}
