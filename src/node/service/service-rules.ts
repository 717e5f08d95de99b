/**
 * `managed-service`: applies the rules of a service (base/services/table.ts) to the user's clients.
 *
 *   request ─▶ conditions.ts ─▶ dispatcher ─▶ handler, or its replacement from replies.ts
 *                   └─ a rule is broken: log its hint once, and reply with its error if the evidence suffices
 *
 * A client is bound from its first read, unless it is one of sextet's own. The AOF, the primary and a slot import are
 * therefore never bound.
 */
import { ERRORS, quoted, unknownCommand, unknownSubcommand } from '../../base/errors.js';
import type { ByteLink } from '../../base/host.js';
import { OWN_CONNECTION_MARK } from '../../base/services/own-connection.js';
import { describeRule, isEnforced, type Restriction, type Service } from '../../base/services/rule.js';
import { serviceOf } from '../../base/services/table.js';
import type { Handler, Session } from '../../commands/handler.js';
import { type Command, UNKNOWN_SUBCOMMAND } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import type { RunContext } from '../scripting/calls.js';
import { Conditions } from './conditions.js';
import { replacementsOf } from './replies.js';

/** As in Redis, the error for an unknown command echoes at most this many bytes of its arguments. */
const ECHO_MAX = 128;

export class ServiceRules {
  readonly service: Service;
  /** Set by the cluster check, which lists what breaks a rule. Nothing is then refused or logged. */
  onBroken: ((rule: Restriction, command: Command) => void) | null = null;
  private readonly boundClients = new WeakSet<Session>();
  private readonly hinted = new Set<Restriction>();
  private readonly conditions: Conditions;
  private readonly replacements: ReadonlyMap<string, Handler>;
  /** By command ID, from the command's first use. */
  private readonly restrictions = new Map<number, readonly Restriction[]>();

  constructor(private readonly node: Node) {
    this.service = serviceOf(node.config.managedService);
    this.conditions = new Conditions(node);
    this.replacements = replacementsOf(node, this);
    for (const command of node.table.commands) node.table.handlers[command.id] = this.handlerOf(command);
    node.pubsub.sharesChannels = this.service.rules.some(({ kind }) => kind === 'shared-channels');
  }

  handlerOf({ name, run }: Command<Handler>): Handler {
    const replacement = this.replacements.get(name);
    if (replacement === undefined) return run;
    return (request, reply, db, session) => {
      const caller = session.isScript ? this.node.scripting.caller : session;
      (caller !== null && this.binds(caller) ? replacement : run)(request, reply, db, session);
    };
  }

  /** Marks a replica's new link, whose PSYNC the primary would refuse. MIGRATE sends nothing that a rule refuses. */
  markAsOwn(link: ByteLink): void {
    link.write(Buffer.from(OWN_CONNECTION_MARK));
  }

  /** Called before the `length` bytes in the read buffer are parsed. */
  beforeRead(client: Client, length: number): void {
    if (client.receivedBytes >= OWN_CONNECTION_MARK.length || client.isOwn) return;
    const expected = OWN_CONNECTION_MARK.slice(client.receivedBytes).slice(0, length); // the mark may arrive in pieces
    if (this.node.requestHandler.readBuffer.toString('latin1', 0, expected.length) !== expected)
      this.boundClients.add(client);
  }

  private binds(session: Session): boolean {
    return this.boundClients.has(session) && !session.fromPrimary;
  }

  execute(request: Request, client: Client): void {
    const { node } = this;
    // A client that must still log in gets NOAUTH, and cannot write to the log.
    const command = this.binds(client) && client.authenticated ? this.commandOf(request) : null;
    if (command === null) return node.dispatch(request, client);
    const rules = this.restrictionsOf(command);
    for (const rule of rules) {
      if (!this.conditions.holdsForRequest(rule, command, request, client) || !this.report(rule, command)) continue;
      const error = rule.kind === 'unknown-command' ? this.unknownError(rule, command, request) : rule.error;
      if (error === undefined) continue;
      node.dispatcher.refuse(request, client, error);
      if (command.name === 'exec') client.discardTransaction();
      return;
    }
    const { errorCount } = node.out;
    node.dispatch(request, client);
    if (node.out.errorCount === errorCount) return;
    for (const rule of rules)
      if (rule.kind === 'error-reply' && node.out.lastError.startsWith(rule.code)) this.report(rule, command);
  }

  /** Returns the error for a script's command, or null. */
  checkInScript(request: Request, context: RunContext): string | null {
    if (!this.binds(context.caller)) return null;
    const command = this.node.table.commands[request.command]!;
    for (const rule of this.restrictionsOf(command)) {
      if (!this.conditions.holdsInScript(rule, request, context) || !this.report(rule, command)) continue;
      return rule.error ?? ERRORS.SCRIPT_UNKNOWN;
    }
    return null;
  }

  /** Records that a client has broken a rule. Returns true if the rule must be enforced. */
  report(rule: Restriction, command: Command): boolean {
    if (this.onBroken !== null) {
      this.onBroken(rule, command);
      return false;
    }
    if (!this.hinted.has(rule)) {
      const name = rule.kind === 'unknown-command' ? listedName(rule, command) : command.name;
      this.node.log('warning', `${describeRule(this.service, rule, name)} ${rule.cure} [service rule ${rule.name}]`);
    }
    this.hinted.add(rule);
    return isEnforced(rule);
  }

  /** An unknown subcommand counts as its container, which the service may lack as a whole. */
  private commandOf(request: Request): Command | null {
    const { table } = this.node;
    if (request.command === UNKNOWN_SUBCOMMAND) return table.byName(request.bytes(0));
    return table.commands[request.command] ?? null;
  }

  private restrictionsOf(command: Command): readonly Restriction[] {
    let rules = this.restrictions.get(command.id);
    if (rules === undefined) {
      const isListed = (name: string): boolean => name === command.name || name === command.container?.name;
      rules = this.service.rules
        .filter((rule) => 'cure' in rule)
        .filter((rule) => rule.commands?.some(isListed) ?? true);
      this.restrictions.set(command.id, rules);
    }
    return rules;
  }

  private unknownError(rule: Restriction, command: Command, request: Request): string {
    const { hasRedisErrors } = this.service;
    const [name = '', subcommand] = listedName(rule, command).split('|');
    if (subcommand !== undefined)
      return unknownSubcommand(name.toUpperCase(), hasRedisErrors ? request.text(1) : subcommand);
    const args = Array.from({ length: Math.min(request.argc - 1, ECHO_MAX) }, (_, i) =>
      request.bytes(i + 1).toString('latin1', 0, ECHO_MAX),
    );
    if (hasRedisErrors) return unknownCommand(request.text(0), args);
    return unknownCommand(name, []) + quoted(args.join(' ').slice(0, ECHO_MAX));
  }
}

/** The command's own name, or that of its container if the rule names the container. */
function listedName({ commands }: Restriction, { name, container }: Command): string {
  return container !== null && commands?.includes(container.name) ? container.name : name;
}
