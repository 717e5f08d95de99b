/**
 * How each kind of packet is drawn: a shape of its own, and the colour of its family. The same path serves the canvas
 * and the legend; its middle is 0,0 and it is some twelve pixels wide.
 */
import type { Look } from '../../../sim/playback/terms.js';

export interface LookRow {
  readonly look: Look;
  readonly path: string;
  readonly isFilled: boolean;
  /** Custom property of the style sheet. */
  readonly colour: string;
  readonly name: string;
  readonly means: string;
}

const row = (look: Look, path: string, how: 'full' | 'line', colour: string, ...texts: [string, string]): LookRow => {
  const [name, means] = texts;
  return { look, path, isFilled: how === 'full', colour: `--${colour}`, name, means };
};

const DISC = 'M5 0A5 5 0 1 1-5 0A5 5 0 1 1 5 0Z';
const SMALL_DISC = 'M4.5 0A4.5 4.5 0 1 1-4.5 0A4.5 4.5 0 1 1 4.5 0Z';
const PLUS = 'M-2-6H2V-2H6V2H2V6H-2V2H-6V-2H-2Z';
const CROSS = 'M-5-5L5 5M5-5L-5 5';
const UP = 'M0-6L6 5H-6Z';
const SQUARE = 'M-5-5H5V5H-5Z';
const DIAMOND = 'M0-6L6 0L0 6L-6 0Z';
const STAR = 'M0-7L2-2H7L3 2L4.5 7L0 4L-4.5 7L-3 2L-7-2H-2Z';

// biome-ignore format: a table
export const LOOKS: readonly LookRow[] = [
  row('ping',           DISC,                     'full', 'heartbeat', 'ping', 'a heartbeat, and news of others'),
  row('pong',           SMALL_DISC,               'line', 'heartbeat', 'pong', 'answers a ping, or tells news'),
  row('meet',           PLUS,                     'full', 'heartbeat', 'meet', 'asks a stranger to join'),
  row('fail',           CROSS,                    'line', 'failure',   'fail', 'a majority calls a node failed'),
  row('vote-request',   UP,                       'line', 'election',  'vote?', 'a replica asks for a vote'),
  row('vote',           UP,                       'full', 'election',  'vote', 'a primary gives its vote'),
  row('failover-start', STAR,                     'full', 'election',  'handover', 'asks to take over in peace'),
  row('update',         SQUARE,                   'full', 'news',      'update', 'these slots have a new owner'),
  row('publish',        SQUARE,                   'line', 'news',      'publish', 'a message to subscribers'),
  row('stream',         'M-6-3H6M-6 3H6',         'line', 'clients',   'stream', 'writes, on their way to a replica'),
  row('request',        DIAMOND,                  'line', 'clients',   'request', 'a client asks'),
  row('reply',          DIAMOND,                  'full', 'clients',   'reply', 'a node answers a client'),
];

export const LOOK_OF: ReadonlyMap<Look, LookRow> = new Map(LOOKS.map((one) => [one.look, one]));
