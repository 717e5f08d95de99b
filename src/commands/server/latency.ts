/**
 * The LATENCY subcommands.
 *
 *   LATEST, HISTORY, GRAPH, RESET, DOCTOR    events that reached `latency-monitor-threshold`
 *   HISTOGRAM                                all command calls since the last CONFIG RESETSTAT
 */
import { noLatencySamples } from '../../base/errors.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';
import type { Histogram } from '../statistics/histogram.js';
import type { Command } from '../table.js';

export interface LatencySample {
  /** Unix time in seconds. */
  readonly at: number;
  readonly ms: number;
}

export interface LatencyEvent {
  readonly name: string;
  /** The highest latency ever recorded for this event, even if that sample has been dropped. */
  readonly worstMs: number;
  /** The sum and the number of all samples, including those that are no longer kept. */
  readonly totalMs?: number;
  readonly count?: number;
  /** The retained samples, oldest first. There is always at least one. */
  readonly samples: readonly LatencySample[];
}

export interface LatencyApi {
  find(name: string): LatencyEvent | null;
  all(): readonly LatencyEvent[];
  reset(name: string): number;
  /** Returns the human-readable output of LATENCY GRAPH. */
  graph(event: LatencyEvent): string;
  diagnosis(): string;
  histogramOf(command: Command): Histogram | null;
}

export const latencyLatest: Handler = (_request, reply, _db, session) => {
  const events = session.node.server.latency.all();
  reply.arrayHeader(events.length);
  for (const { name, samples, worstMs, totalMs = 0, count = 0 } of events) {
    const { at, ms } = samples[samples.length - 1];
    reply.arrayHeader(reply.profile.latencyTotals ? 6 : 4);
    reply.bulkText(name);
    reply.integer(at);
    reply.integer(ms);
    reply.integer(worstMs);
    if (reply.profile.latencyTotals) for (const n of [totalMs, count]) reply.integer(n);
  }
};

export const latencyHistory: Handler = (request, reply, _db, session) => {
  const samples = session.node.server.latency.find(request.text(2))?.samples ?? [];
  reply.arrayHeader(samples.length);
  for (const { at, ms } of samples) {
    reply.arrayHeader(2);
    reply.integer(at);
    reply.integer(ms);
  }
};

export const latencyReset: Handler = (request, reply, _db, session) => {
  const { latency } = session.node.server;
  let resetCount = 0;
  if (request.argc === 2) for (const { name } of latency.all()) resetCount += latency.reset(name);
  for (let i = 2; i < request.argc; i++) resetCount += latency.reset(request.text(i));
  reply.integer(resetCount);
};

export const latencyGraph: Handler = (request, reply, _db, session) => {
  const { latency } = session.node.server;
  const event = latency.find(request.text(2));
  if (event === null) return reply.error(noLatencySamples(request.text(2)));
  reply.verbatim(latency.graph(event));
};

export const latencyDoctor: Handler = (_request, reply, _db, session) => {
  reply.verbatim(session.node.server.latency.diagnosis());
};

/**
 * LATENCY HISTOGRAM [command …]. A container command such as CONFIG includes all its subcommands. Unknown names are
 * skipped.
 */
export const latencyHistogram: Handler = (request, reply, _db, session) => {
  const { table } = session.node;
  const mark = reply.mark();
  let count = 0;
  const write = (command: Command): void => {
    const histogram = session.node.server.latency.histogramOf(command);
    if (histogram !== null) {
      writeHistogram(reply, command.name, histogram);
      count++;
    }
    command.subcommands.forEach(write);
  };
  if (request.argc === 2) table.topLevel.forEach(write);
  for (let i = 2; i < request.argc; i++) {
    const command = table.byName(request.bytes(i));
    if (command !== null) write(command);
  }
  reply.mapAt(mark, count);
};

function writeHistogram(reply: ReplyWriter, name: string, histogram: Histogram): void {
  const sums = histogram.sums();
  reply.bulkText(name);
  reply.mapHeader(2);
  reply.bulkText('calls');
  reply.integer(histogram.total);
  reply.bulkText('histogram_usec');
  reply.mapHeader(sums.length);
  for (const { upTo, calls } of sums) {
    reply.integer(upTo);
    reply.integer(calls);
  }
}

const HELP = [
  'LATENCY <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'DOCTOR',
  '    Summarize the recorded spikes and suggest remedies.',
  'GRAPH <event>',
  "    Draw an event's spikes as a text chart.",
  'HISTORY <event>',
  "    List an event's spikes as pairs of Unix time and milliseconds.",
  'LATEST',
  '    Show the last and the longest spike of each event.',
  'RESET [<event> ...]',
  '    Forget the spikes of these events, or of every event.',
  'HISTOGRAM [COMMAND ...]',
  '    Count the calls that took up to 1, 2, 4... microseconds. Default: every command that has run.',
];

export const latencyHelp = helpHandler(HELP);
