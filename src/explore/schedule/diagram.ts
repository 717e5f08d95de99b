/** Records what the actors did, and draws it with one column per actor. */
import { escapeControls } from '../../base/text.js';
import type { Task } from './actor.js';
import { type Change, letterOf, type Schedule, STAY } from './changes.js';
import type { Command } from './gate.js';
import { showValue } from './output.js';
import { type RoundTrip, type StepRecord, withoutTimes } from './repeatability.js';
import type { Step } from './scheduler.js';

interface Row {
  /** Null for a row that is not a step. */
  readonly at: number | null;
  /** Null for an event of the server, which spans the columns. */
  readonly actor: number | null;
  readonly lines: string[];
  readonly commands?: readonly Command[];
  readonly task?: Task;
  reply?: string;
  /** A digest of the rows from a database. */
  data?: string | undefined;
  plainRows?: string | undefined;
}

export interface SentCommand extends Command {
  readonly actor: number;
}

const WORDS = { start: 'starts', resume: 'continues after others()', deliver: 'receives' };
/** A script or its SHA-1 would fill the column and hide the keys, so only a short digest stays. */
const LONG_SCRIPT = /^(EVAL\w*) (?:"(?:\\.|[^"\\])*"(#\w+)|([\da-f]{6})[\da-f]{34})/;
const WIDTH = 108;
const MIN_COLUMN_WIDTH = 24;
const MAX_TRANSACTION_LINES = 8;
/** A longer diagram shows only the rows near a change, or near the end of an actor. */
const MAX_ROWS = 40;
const ROWS_AROUND = 5;

export class Trace {
  private readonly rows: Row[] = [];
  private lastStep: Row | null = null;
  private pausedText = '';

  step({ at, actor, task }: Step, commands: readonly Command[]): void {
    const lines =
      task.kind === 'run' ? commands.map(({ text }) => text.replace(LONG_SCRIPT, '$1 $2$3')) : [WORDS[task.kind]];
    const extra = lines.length - MAX_TRANSACTION_LINES;
    if (extra > 1) lines.splice(MAX_TRANSACTION_LINES - 1, extra, `(${extra} more)`);
    this.lastStep = { at, actor, lines, commands, task };
    this.rows.push(this.lastStep);
  }

  reply(text: string, data?: string, plainRows?: string): void {
    if (this.lastStep === null) return;
    this.lastStep.reply ??= text;
    this.lastStep.data ??= data;
    this.lastStep.plainRows ??= plainRows;
  }

  get commands(): SentCommand[] {
    return this.rows.flatMap(({ actor, commands = [] }) =>
      // A queued command does not know whether it writes.
      commands.map((each) => ({ ...each, actor: actor!, mayWrite: each.mayWrite || commands.length > 1 })),
    );
  }

  /** The number of an actor's last step. */
  lastStepOf(actor: number): number {
    return this.rows.findLast((row) => row.actor === actor && row.at !== null)?.at ?? 0;
  }

  get steps(): StepRecord[] {
    const trips = new Map<number, RoundTrip>();
    return this.rows.flatMap(({ actor, task, commands = [], lines, reply, data, plainRows }) => {
      if (task === undefined) return [];
      if (task.kind === 'run' && task.relayed)
        trips.set(task.connection, { actor: actor!, query: task.signature, plainRows });
      const result = task.kind === 'run' && task.relayed ? ` -> ${reply?.replace(/^\(error\).*/, '(error)')}` : '';
      // A client sends a script's source only once.
      const texts = commands.map(({ name, text }) => (name.startsWith('eval') ? '' : withoutTimes(text)));
      const mayRead = task.kind === 'run' && task.relayed && commands.at(-1)?.name !== 'insert';
      return {
        text: `${letterOf(actor!)}: ${lines.at(-1)!.slice(0, WIDTH / 2)}${result}`,
        shape: `${actor} ${task.kind} ${commands.map(({ name }) => name)}${result}`,
        data: `${texts} ${data}`,
        trip: 'connection' in task ? trips.get(task.connection) : undefined,
        ...(mayRead && { read: { query: task.signature, rows: data } }),
      };
    });
  }

  crash(): void {
    const { lines } = this.lastStep!;
    lines[0] = `crashes before ${lines[0]}`;
    this.lastStep = null;
  }

  expiry(key: Buffer, others: Buffer[] = []): void {
    const rest = others.length > 0 ? `, along with ${showValue(others)}` : '';
    this.rows.push({ at: null, actor: null, lines: [`-- ${showValue(key)} expires${rest} --`] });
  }

  pause(actor: number, key: Buffer): void {
    this.pausedText = `${letterOf(actor)} stalled until ${showValue(key)} had expired`;
    this.rows.push({ at: null, actor, lines: ['stalls'] });
    this.expiry(key);
  }

  end(actor: number, hasThrown: boolean, text: string): void {
    this.rows.push({ at: null, actor, lines: [`${hasThrown ? 'throws' : 'returns'} ${escapeControls(text)}`.trim()] });
  }

  /** Returns the command that a change concerns. For a race, that is the one after which an actor was interrupted. */
  commandAt({ fault, at }: Change): Command | undefined {
    const isAfter = fault === 'race' || fault === 'pause';
    const rows = this.rows.filter(({ commands }) => commands?.length);
    return (rows.findLast((row) => row.at! <= at - Number(isAfter)) ?? rows[0])?.commands?.at(-1);
  }

  describe({ fault, at, to }: Change): string {
    if (at === STAY.at) return 'By default, actors continued at others().';
    const row = this.rows.find((each) => each.at === at);
    const command = `${letterOf(row?.actor ?? 0)}'s ${row?.commands?.at(-1)?.text.split(' ')[0]} (step ${at})`;
    const sentences = {
      race: at === 1 ? `${letterOf(to ?? 0)} started first.` : `${letterOf(to ?? 0)} went ahead at step ${at}.`,
      'late-reply': `${letterOf(to ?? 0)} ran before the reply to ${command} arrived.`,
      expiry: `A key expired just before ${command}.`,
      pause: `Before step ${at}, ${this.pausedText}.`,
      crash: `An actor crashed, so ${command} was never sent.`,
    };
    return sentences[fault];
  }

  draw(actorCount: number, changes: Schedule): string {
    const isMarked = (row: Row): boolean => changes.some(({ at }) => at === row.at);
    const actors = [...new Set([...Array(actorCount).keys(), ...this.rows.flatMap(({ actor }) => actor ?? [])])];
    const titleOf = (actor: number): string => letterOf(actor) + (actor < actorCount ? '' : ' (worker)');
    const maxWidth = Math.max(MIN_COLUMN_WIDTH, Math.floor(WIDTH / actors.length) - 3);
    const rows = this.excerpt(isMarked).map((row) => {
      const isLate = changes.some(({ fault, at }) => fault === 'late-reply' && at === row.at);
      return { ...row, lines: row.actor === null ? row.lines : cellOf(row, isLate, maxWidth) };
    });
    const widths = actors.map((actor) =>
      Math.max(
        titleOf(actor).length,
        ...rows.flatMap((row) => (row.actor === actor ? row.lines.map(({ length }) => length) : [])),
      ),
    );
    const digits = String(this.rows.findLast(({ at }) => at !== null)?.at ?? 0).length;
    const margin = ' '.repeat(digits + 6);
    const columns = (textOf: (actor: number) => string): string =>
      widths.map((width, i) => textOf(actors[i]!).padEnd(width)).join(' | ');
    const lines = rows.flatMap((row) =>
      row.lines.map((line, i) => {
        const start = i > 0 ? margin : `  ${isMarked(row) ? '>' : ' '} ${String(row.at ?? '').padStart(digits)}  `;
        return start + (row.actor === null ? line : columns((actor) => (actor === row.actor ? line : '')));
      }),
    );
    return [margin + columns(titleOf), ...lines].map((line) => line.trimEnd()).join('\n');
  }

  private excerpt(isMarked: (row: Row) => boolean): Row[] {
    const rows = this.rows.filter((row, i) => isMarked(row) || !isPromptReply(row, this.rows[i - 1]));
    if (rows.length <= MAX_ROWS) return rows;
    const anchors = rows.flatMap((row, i) => (isMarked(row) || row.at === null || i === rows.length - 1 ? i : []));
    const isShown = (i: number): boolean => anchors.some((anchor) => Math.abs(anchor - i) <= ROWS_AROUND);
    const gap: Row = { at: null, actor: null, lines: ['...'] };
    return rows.flatMap((row, i) => (isShown(i) ? row : i === 0 || isShown(i - 1) ? gap : []));
  }
}

/** The row of a relayed request already shows its result. */
function isPromptReply({ task }: Row, previous: Row | undefined): boolean {
  if (task?.kind !== 'deliver' || previous?.task?.kind !== 'run') return false;
  return previous.data !== undefined && previous.task.connection === task.connection;
}

function cellOf({ lines, reply, commands }: Row, isLate: boolean, width: number): string[] {
  const cell = [...lines];
  if (reply !== undefined) {
    const shown = commands?.length ? `-> ${isLate ? '(delayed)' : reply}` : reply;
    if (cell.at(-1)!.length + shown.length < width) cell.push(`${cell.pop()} ${shown}`);
    else cell.push(`  ${shown}`);
  }
  return cell.map((line) => (line.length > width ? `${line.slice(0, width - 3)}...` : line));
}
