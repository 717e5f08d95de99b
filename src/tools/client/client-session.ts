/**
 * The connection of `sextet cli`. It follows cluster redirections, and restores the user, the database and the protocol
 * on each new connection. A command whose reply was lost is never sent again.
 */
import { resolveUnknownHost } from '../../client/address.js';
import { parseRedirect } from '../../client/redirect.js';
import { labelOf, type ServerAddress } from '../net/client-host.js';
import { authArguments, type ConnectionOptions, type Credentials } from '../net/connection.js';
import { withoutArguments } from '../net/errors.js';
import { UserError } from '../user-error.js';
import { ConnectionLostError, ReplyStream } from './reply-stream.js';
import type { TypedReply } from './typed-reply.js';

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

type Args = readonly (string | Buffer)[];

const MAX_REDIRECTS = 16;
/** In RESP3, the reply to these commands is a push. */
const SUBSCRIPTION_COMMAND = /^[ps]?(un)?subscribe$/;

export function commandNameOf([name = '']: Args): string {
  return name.slice(0, 32).toString().toLowerCase();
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
    this.isDebugging = false;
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
  async call(args: Args): Promise<TypedReply> {
    if (this.current === null && this.database !== 0 && commandNameOf(args) === 'auth') return this.logIn(args);
    let isAsking = false;
    for (let redirects = 0; ; redirects++) {
      const stream = await this.connect();
      if (isAsking) await this.request(stream, ['ASKING']);
      const reply = await this.request(stream, args);
      const redirect = reply.type === 'error' ? parseRedirect(reply.bytes.toString()) : null;
      // Following a redirection inside MULTI would execute the command outside the transaction.
      const follows = this.options.followsRedirects && !this.isInTransaction && commandNameOf(args) !== 'exec';
      if (redirect === null || !follows || redirects === MAX_REDIRECTS) {
        this.track(args, reply);
        return reply;
      }
      this.moveTo(resolveUnknownHost(redirect.to, 'host' in this.address ? this.address.host : 'localhost'));
      this.listener.onRedirect(String(redirect.slot), labelOf(this.address));
      isAsking = redirect.kind === 'ASK';
    }
  }

  /** Returns a further reply to the last command, even if the server has closed the connection since. */
  nextReply(): Promise<TypedReply> {
    return this.current?.next() ?? Promise.reject(new ConnectionLostError('The connection is closed'));
  }

  /** The server may refuse SELECT before AUTH, so the next connection selects the database, with this login. */
  private async logIn(args: Args): Promise<TypedReply> {
    const reply = await this.request(await this.open(), args).finally(() => this.disconnect());
    this.track(args, reply);
    return reply;
  }

  private async request(stream: ReplyStream, args: Args): Promise<TypedReply> {
    stream.send(args);
    for (;;) {
      const reply = await stream.next();
      if (reply.type !== 'push' || SUBSCRIPTION_COMMAND.test(commandNameOf(args))) return reply;
      this.listener.onPush(reply);
    }
  }

  /** Records what a command changed about the connection. */
  private track(args: Args, { type }: TypedReply): void {
    const name = commandNameOf(args);
    if (name === 'exec' || (name === 'discard' && type !== 'error')) {
      if (type !== 'array') this.database = this.databaseBeforeMulti ?? this.database;
      this.databaseBeforeMulti = null;
    }
    if (type === 'error') return;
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
