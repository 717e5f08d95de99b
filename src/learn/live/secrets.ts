/**
 * Keeps secrets out of the commands and replies that the live page shows. A secret is known by its command and its
 * position, so a key or a value is never taken for one because of its name.
 *
 *   requests   AUTH, HELLO … AUTH, MIGRATE … AUTH, CONFIG SET, ACL SETUSER
 *   replies    CONFIG GET, ACL GETUSER, ACL LIST, and the requests that SLOWLOG, COMMANDLOG and MONITOR repeat
 *
 * A server's own redaction is not enough: it covers only well-formed commands, and differs between versions.
 */
import { needsQuotes, quote, splitArguments } from '../../base/quoting.js';
import type { CliReply } from '../playback/actions/cli-reader.js';
import { withoutArguments } from '../../client/errors.js';

const REDACTED = '(redacted)';
const REDACTED_BYTES = Buffer.from(REDACTED);

/** A pattern, because the node may be any version of Redis or Valkey, with modules. */
const SECRET_DIRECTIVE = /^(requirepass|(master|primary)(auth|user)|.*[-._](pass|password|secret|token))$/i;
/** The rules that add or remove a password or its hash. */
const PASSWORD_RULE = /^[><#!]/;
/** A shorter password is replaced only as a whole word, because it is also a part of ordinary words. */
const MIN_DISTINCT_LENGTH = 8;

type Args = readonly Buffer[];

/** Returns a request's name without and with its second word, such as `config` and `config get`. */
export function namesOf([command = '', word = '']: readonly (Buffer | string)[]): [string, string] {
  return [String(command).toLowerCase(), `${command} ${word}`.toLowerCase()];
}

// ── requests ────────────────────────────────────────────────────────────────

/** Each function tells whether an argument is secret. The words are in lower case, and may be no valid command. */
const SECRET_ARGUMENTS = new Map<string, (words: readonly string[], i: number) => boolean>([
  ['auth', (_words, i) => i > 0],
  ['hello', (words, i) => i > 1 && words.slice(Math.max(1, i - 2), i).includes('auth')],
  ['migrate', isLoginOfMigrate],
  ['config set', (words, i) => i > 2 && SECRET_DIRECTIVE.test(words[i - 1]!)],
  ['acl setuser', (words, i) => i > 1 && PASSWORD_RULE.test(words[i]!)],
]);

/** MIGRATE host port key db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] [KEYS key …]. */
function isLoginOfMigrate(words: readonly string[], i: number): boolean {
  for (let at = 4; at < i && words[at] !== 'keys'; at++) {
    const count = ['auth', 'auth2'].indexOf(words[at]!) + 1;
    if (i <= at + count) return true;
    at += count;
  }
  return false;
}

function secretsIn(args: Args): number[] {
  const [command, subcommand] = namesOf(args);
  const isSecret = SECRET_ARGUMENTS.get(command) ?? SECRET_ARGUMENTS.get(subcommand);
  if (isSecret === undefined) return [];
  const words = args.map((arg) => String(arg).toLowerCase());
  return words.flatMap((word, i) => (word !== '' && isSecret(words, i) ? i : []));
}

function redactArguments(args: Args): Args {
  const secrets = secretsIn(args);
  return secrets.length === 0 ? args : args.map((arg, i) => (secrets.includes(i) ? REDACTED_BYTES : arg));
}

/** Returns the line as it was typed, unless it has a secret. */
export function redactLine(line: string): string {
  const args = splitArguments(Buffer.from(line));
  if (args === null) {
    // With an unbalanced quote, nobody knows where the secret ends.
    const words = line.trim().split(/\s+/);
    const [first] = secretsIn(words.map((word) => Buffer.from(word.replace(/["']/g, ''))));
    return first === undefined ? line : [...words.slice(0, first), REDACTED].join(' ');
  }
  const shown = redactArguments(args);
  return shown === args ? line : shown.map((arg) => (needsQuotes(arg) ? quote(arg) : String(arg))).join(' ');
}

// ── replies ─────────────────────────────────────────────────────────────────

type Redactor = (reply: CliReply) => CliReply;

const inSlowLog = eachItem(
  eachItem((field, i) => {
    if (i !== 3) return field;
    const args = redactArguments(field.items.map(({ bytes }) => bytes));
    return { ...field, items: field.items.map((item, at) => ({ ...item, bytes: args[at]! })) };
  }),
);

/** Each function leaves a reply of another shape as it is. */
const SECRET_REPLIES = new Map<string, Redactor>([
  ['config get', valuesOf((name) => SECRET_DIRECTIVE.test(name), hidden)],
  ['acl getuser', valuesOf((name) => name === 'passwords', eachItem(hidden))],
  ['acl list', eachItem((user) => replaced(user, (text) => text.replace(/(?<= )#[0-9a-f]{64}\b/g, REDACTED)))],
  ['slowlog get', inSlowLog],
  ['commandlog get', inSlowLog],
]);

export function redactReply(request: Args, reply: CliReply): CliReply {
  if (reply.type !== '-') return SECRET_REPLIES.get(namesOf(request)[1])?.(reply) ?? reply;
  // An error can quote an argument.
  const secrets = secretsIn(request).map((i) => request[i]!.toString('latin1'));
  if (secrets.length === 0) return reply;
  return replaced(reply, (text) => secrets.reduce(withoutPassword, withoutArguments({ text })));
}

/** For a message whose request is unknown. It is treated as the reply to every command that can have a secret. */
export function redactMessage(reply: CliReply): CliReply {
  if (reply.type === '+') return inMonitorLine(reply);
  if (reply.type === '-') return replaced(reply, (text) => withoutArguments({ text }));
  return [...new Set(SECRET_REPLIES.values())].reduce((shown, redact) => redact(shown), eachItem(redactMessage)(reply));
}

/** `1700000000.000000 [0 127.0.0.1:50000] "AUTH" "password"` */
function inMonitorLine(reply: CliReply): CliReply {
  const start = reply.bytes.indexOf('] "') + 2;
  const args = start < 2 ? null : splitArguments(reply.bytes.subarray(start));
  const shown = args && redactArguments(args);
  if (shown === null || shown === args) return reply;
  return replaced(reply, (text) => text.slice(0, start) + shown.map((arg) => quote(arg)).join(' '));
}

function eachItem(redact: (item: CliReply, i: number, items: readonly CliReply[]) => CliReply): Redactor {
  return (reply) => (reply.items.length === 0 ? reply : { ...reply, items: reply.items.map(redact) });
}

function valuesOf(isSecret: (name: string) => boolean, redact: Redactor): Redactor {
  return eachItem((item, i, items) => (i % 2 === 1 && isSecret(String(items[i - 1]!.bytes)) ? redact(item) : item));
}

/** An empty value stays, because it says that no secret is set. */
function hidden(reply: CliReply): CliReply {
  return reply.bytes.length === 0 ? reply : { ...reply, bytes: REDACTED_BYTES };
}

function replaced(reply: CliReply, replace: (text: string) => string): CliReply {
  return { ...reply, bytes: Buffer.from(replace(reply.bytes.toString('latin1')), 'latin1') };
}

// ── any text ────────────────────────────────────────────────────────────────

/** Removes a known password wherever it is: in a stored value, a mistyped command, or the reply of a renamed one. */
export function withoutPassword(text: string, password: string | null): string {
  if (!password) return text;
  const forms = [quote(Buffer.from(password)).slice(1, -1), password];
  const pattern = forms.map((form) => form.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|');
  const isDistinct = password.length >= MIN_DISTINCT_LENGTH;
  return text.replace(new RegExp(isDistinct ? pattern : `(?<!\\w)(?:${pattern})(?!\\w)`, 'g'), REDACTED);
}
