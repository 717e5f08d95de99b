/**
 * The words for faults, which `sextet fault` and the SEXTET command share. Each row parses its arguments into a
 * `Fault`.
 *
 * A node appears as the user has named it. Null stands for a node that was left out.
 */
import { UsageError } from '../base/user-error.js';
import { conflictIn, type Disturbance, type NodeAction } from './actions.js';
import { type Latency, latencyProblem } from './network.js';

export interface RestartOptions {
  /** 0 picks a free port. */
  readonly port?: number | undefined;
  /** An address in 127.0.0.0/8. */
  readonly host?: string | undefined;
  /** An image, such as `redis:8`. */
  readonly like?: string | undefined;
}

export type Fault =
  | { readonly kind: 'partition'; readonly groups: readonly (readonly string[])[] }
  | { readonly kind: 'cut'; readonly from: string; readonly to: string }
  /** Without a peer, the link to the clients of the node, or of every server. */
  | { readonly kind: 'slow'; readonly node: string | null; readonly peer: string | null; readonly latency: Latency }
  | { readonly kind: 'heal'; readonly isAll: boolean }
  /** Without a node, on every running server. */
  | { readonly kind: 'action'; readonly node: string | null; readonly action: NodeAction }
  | { readonly kind: 'unreachable'; readonly node: string | null }
  | { readonly kind: 'resume'; readonly node: string | null }
  | { readonly kind: 'kill' | 'pause'; readonly node: string | null; readonly forMs: number | null }
  | { readonly kind: 'restart'; readonly node: string | null; readonly options: RestartOptions };

export class Words {
  private next = 0;

  constructor(private readonly words: readonly Buffer[]) {}

  get left(): number {
    return this.words.length - this.next;
  }

  bytes(): Buffer {
    const word = this.words[this.next++];
    if (word === undefined) throw syntaxError();
    return word;
  }

  text(): string {
    return this.bytes().toString();
  }

  integer(min = 0, max = Number.MAX_SAFE_INTEGER): number {
    const text = this.text();
    if (!/^\d{1,15}$/.test(text) || Number(text) < min || Number(text) > max)
      throw new UsageError(`${JSON.stringify(text.slice(0, 40))} is not an integer or out of range`);
    return Number(text);
  }

  /** Consumes the next argument if it is this keyword. */
  accepts(keyword: string): boolean {
    const isNext = this.words[this.next]?.toString().toUpperCase() === keyword;
    if (isNext) this.next++;
    return isNext;
  }

  choice<Word extends string>(...words: readonly Word[]): Word {
    const word = words.find((each) => this.accepts(each.toUpperCase()));
    if (word === undefined) throw syntaxError();
    return word;
  }

  /** Reads the node of `[node] [KEYWORD value] …`. */
  optionalNode(): string | null {
    return this.left % 2 === 1 ? this.text() : null;
  }

  /** Reads keywords with their values up to the end. Each function returns the fields that its keyword sets. */
  options<Options>(readers: Readonly<Record<string, () => Partial<Options>>>): Partial<Options> {
    const options: Partial<Options> = {};
    while (this.left > 0) Object.assign(options, readers[this.choice(...Object.keys(readers))]!());
    return options;
  }

  last<T>(value: T): T {
    if (this.left > 0) throw syntaxError();
    return value;
  }
}

export function syntaxError(): UsageError {
  return new UsageError('syntax error');
}

/** The syntax is in the notation of COMMAND DOCS, and the arity is that of the SEXTET command. */
export type WordRow<Run> = readonly [name: string, arity: number, syntax: string, summary: string, run: Run];

// biome-ignore format: a table
export const FAULT_WORDS: readonly WordRow<(words: Words) => Fault>[] = [
  ['partition',   -3, 'group*',     'Partitions the network. A group is a comma-separated list of nodes.', partition],
  ['cut',         4,  'from to',    'Blocks the connections that one node opens to another.', (w) => ({ kind: 'cut', from: w.text(), to: w.text() })],
  ['slow',        -3, 'milliseconds:integer JITTER=milliseconds:integer? NODE=node? PEER=node?', 'Delays both directions between a node and its peer, or else its clients.', slow],
  ['unreachable', -2, 'node?',      "Makes a node's connections go silent, and new attempts hang.", (w) => ({ kind: 'unreachable', node: w.optionalNode() })],
  ['heal',        -2, 'ALL?',       'Ends the faults of the network. With ALL, also disturbances, outages and pauses.', (w) => ({ kind: 'heal', isAll: w.accepts('ALL') })],
  ['disturb',     -3, 'command NODE=node? ERROR=message? DELAY=milliseconds:integer? TIMES=count:integer? KEY=pattern:pattern? SKIP=calls:integer? DROP=when? RESET? SILENCE?', 'Makes the next calls of a command fail, reply late or lose the connection.', disturb],
  ['drop',        -2, 'NODE=node?', 'Closes the connections of applications.', (w) => onNodes(w, { kind: 'drop' })],
  ['startoutage', -2, 'NODE=node?', 'Disconnects clients at every command except SEXTET and the login.', (w) => onNodes(w, { kind: 'outage', isOn: true })],
  ['endoutage',   -2, 'NODE=node?', 'Ends an outage.', (w) => onNodes(w, { kind: 'outage', isOn: false })],
  ['kill',        -2, 'node? FOR=milliseconds:integer?', 'Simulates a crash. With FOR, the server restarts after that real time.', (w) => downtime('kill', w)],
  ['restart',     -2, 'node? PORT=port:integer? HOST=address? LIKE=image?', 'Restarts a server, which keeps its data if it is running.', restart],
  ['pause',       -2, 'node? FOR=milliseconds:integer?', 'Freezes a server. With FOR, it resumes after that real time.', (w) => downtime('pause', w)],
  ['resume',      3,  'node',       'Resumes a paused node.', (w) => ({ kind: 'resume', node: w.text() })],
];

/** Returns a row's name and syntax in the notation of a HELP reply. */
export function usageOf(name: string, syntax: string): string {
  const usage = syntax
    .replace(/:\w+/g, '')
    .replace(/(\S+)\?/g, '[$1]')
    .replace(/(\w+)\*/g, '$1 [$1 ...]')
    .replaceAll('=', ' ');
  return `${name.toUpperCase()} ${usage.replace('keyname', 'key')}`.trim();
}

/** Replaces the nodes that a fault names. */
export function withNodes<F extends Fault>(fault: F, replace: (name: string) => string): F {
  if (fault.kind === 'partition') return { ...fault, groups: fault.groups.map((group) => group.map(replace)) };
  if (fault.kind === 'cut') return { ...fault, from: replace(fault.from), to: replace(fault.to) };
  if (fault.kind === 'heal') return fault;
  const node = fault.node === null ? null : replace(fault.node);
  return fault.kind === 'slow' && fault.peer !== null
    ? { ...fault, node, peer: replace(fault.peer) }
    : { ...fault, node };
}

/** Returns the nodes that a fault names. */
export function nodesIn(fault: Fault): string[] {
  const names: string[] = [];
  withNodes(fault, (name) => {
    names.push(name);
    return name;
  });
  return names;
}

function partition(words: Words): Fault {
  const groups = [words.text().split(',')];
  while (words.left > 0) groups.push(words.text().split(','));
  return { kind: 'partition', groups };
}

function slow(words: Words): Fault {
  const delayMs = words.integer();
  const options = words.options<{ jitterMs: number; node: string; peer: string }>({
    JITTER: () => ({ jitterMs: words.integer() }),
    NODE: () => ({ node: words.text() }),
    PEER: () => ({ peer: words.text() }),
  });
  const { jitterMs = 0, node = null, peer = null } = options;
  const problem = peer !== null && node === null ? 'PEER needs NODE' : latencyProblem({ delayMs, jitterMs });
  if (problem !== null) throw new UsageError(problem);
  return { kind: 'slow', node, peer, latency: { delayMs, jitterMs } };
}

function onNodes(words: Words, action: NodeAction): Fault {
  return { kind: 'action', node: words.accepts('NODE') || words.left === 1 ? words.text() : null, action };
}

function disturb(words: Words): Fault {
  const command = words.text();
  const { node = null, ...disturbance } = words.options<Disturbance & { node: string }>({
    NODE: () => ({ node: words.text() }),
    ERROR: () => ({ error: words.text() }),
    DELAY: () => ({ delayMs: words.integer() }),
    TIMES: () => ({ times: words.integer(1) }),
    SKIP: () => ({ skip: words.integer() }),
    DROP: () => ({ drop: words.choice('request', 'reply', 'mid-reply') }),
    RESET: () => ({ reset: true }),
    SILENCE: () => ({ silence: true }),
    KEY: () => ({ key: words.text() }),
  });
  if (disturbance.error !== undefined && !/^[^\r\n]+$/.test(disturbance.error))
    throw new UsageError('The error must be one line of text');
  const conflict = conflictIn(disturbance);
  if (conflict !== null) throw new UsageError(`DISTURB cannot combine ${conflict}`);
  return { kind: 'action', node, action: { kind: 'disturb', command, disturbance } };
}

function downtime(kind: 'kill' | 'pause', words: Words): Fault {
  return { kind, node: words.optionalNode(), forMs: words.accepts('FOR') ? words.integer() : null };
}

function restart(words: Words): Fault {
  const node = words.optionalNode();
  const options = words.options<RestartOptions>({
    PORT: () => ({ port: words.integer(0, 65_535) }),
    HOST: () => ({ host: words.text() }),
    LIKE: () => ({ like: words.text() }),
  });
  return { kind: 'restart', node, options };
}
