/** The ways in which a check ends without passing, and the cause by which the summary groups them. */

/** The run cannot begin. The message tells the user what to do. */
export class Refusal extends Error {}

/** The run cannot continue, because the server does not start or has stopped answering. */
export class Stop extends Error {}

/** The set-up of a check has failed with `cause`. The check says nothing about its subject. */
export class NotRun extends Error {
  constructor(cause) {
    super(cause.message, { cause });
  }
}

/** A failure that names its own cause, such as a crash of the server. */
export class Diagnosis extends Error {
  constructor(summary, message) {
    super(message);
    this.summary = summary;
  }
}

/** An unexpected result of a client's `run`, or of a `request` on the runner's own connection. */
export class Mismatch extends Error {
  constructor({ run, request }, expected, found) {
    super(`${field('expected', expected)}\n${field('found', found)}`);
    Object.assign(this, { run, request, expected: String(expected), found: String(found) });
  }
}

export function field(name, text) {
  return `${name}:`.padEnd(10) + String(text).replaceAll('\n', `\n${' '.repeat(10)}`);
}

/** Runs steps that prepare a check and are not its subject. */
export async function settingUp(steps) {
  try {
    return await steps();
  } catch (error) {
    throw error instanceof Stop || error instanceof NotRun ? error : new NotRun(error);
  }
}

const UNKNOWN = /unknown (sub)?command(?: or wrong number of arguments for)?:? ['"`(]?([\w-]*)/i;
const HANDSHAKE = /^(?:HELLO 3|AUTH|SELECT \d+) failed: .*/gm;
const ERROR = /\b(?:ERR|WRONG[A-Z]+|NO(?:AUTH|PERM|PROTO)|CLUSTERDOWN|Error:|Could not connect) [^\r\n]*/g;
export const CRASH = /^SIG(SEGV|ABRT|BUS|ILL|FPE|TRAP)$/;

/**
 * Returns a line that is the same for all checks with the same cause. `runs` are the clients that the failure shows. An
 * error that the check expects is no cause.
 */
export function causeOf(error, runs, { area, name }) {
  if (error instanceof Diagnosis) return error.summary;
  const run = error.run ?? runs.at(-1);
  const text = error instanceof Mismatch ? `${error.found}\n${error.run?.text ?? ''}` : error.message;
  const expected = (error.expected ?? /^expected: .*/m.exec(text)?.[0] ?? '').toLowerCase();
  const unexpected = (pattern) => text.match(pattern)?.find((match) => !expected.includes(match.toLowerCase()));

  const unknown = UNKNOWN.test(expected) ? null : UNKNOWN.exec(text);
  if (unknown !== null) return `unknown ${unknown[1] ? 'subcommand' : 'command'} ${unknown[2].toUpperCase() || '""'}`;
  const handshake = unexpected(HANDSHAKE);
  if (handshake !== undefined) return handshake;
  const command = error.request?.slice(0, /^(acl|cluster|config)$/i.test(error.request[0]) ? 2 : 1).join(' ');
  const subject = command?.toUpperCase() ?? area;
  const reply = unexpected(ERROR);
  if (reply !== undefined) return `${subject}: ${reply.replace(/:\d{4,5}\b/g, ':PORT').replace(/cli-\w+/g, 'USER')}`;
  if (command !== undefined) return `${subject}: wrong reply`;
  if (CRASH.test(run?.code)) return `${area}: the client crashes with ${run.code}`;
  const difference = error.hasOutput && !error.expected.startsWith('output with') && firstDifference(error);
  if (!difference) return `${area}: wrong output in "${name}"`;
  const [right, wrong] = difference;
  if (right.replaceAll('"', '') === wrong.replaceAll('"', '')) return 'simple and bulk strings are confused';
  return `${area}: ${wrong.trim() || 'nothing'} instead of ${right.trim() || 'nothing'}`;
}

function firstDifference({ expected, found }) {
  const [right, wrong] = [expected, found].map((text) => `${text}\n`.split('\n'));
  const i = right.findIndex((line, at) => line !== wrong[at]);
  return i >= 0 && [right[i], wrong[i] ?? ''];
}
