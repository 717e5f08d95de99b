/**
 * The shape and colour of each kind of packet. The canvas and the legend share the SVG paths, which are centred on 0,0
 * and about 12 pixels wide.
 */
import type { FlightKind } from '../../../playback/types.js';

export interface PacketStyle {
  readonly look: FlightKind;
  readonly path: string;
  readonly isFilled: boolean;
  /** The name of the CSS custom property that holds the colour. */
  readonly colour: string;
  readonly name: string;
  /** The text beside a packet in flight. */
  readonly label: string;
  readonly description: string;
}

const row = (
  look: FlightKind,
  path: string,
  how: 'full' | 'line',
  colour: string,
  ...texts: [string, string, string]
): PacketStyle => {
  const [name, label, description] = texts;
  return { look, path, isFilled: how === 'full', colour: `--${colour}`, name, label, description };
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
export const PACKET_STYLES: readonly PacketStyle[] = [
  row('ping',           DISC,             'full', 'heartbeat', 'ping',    'PING',         'a heartbeat with gossip'),
  row('pong',           SMALL_DISC,       'line', 'heartbeat', 'pong',    'PONG',         'a reply or announcement'),
  row('meet',           PLUS,             'full', 'heartbeat', 'meet',    'MEET',         'adds a node to the cluster'),
  row('fail',           CROSS,            'line', 'failure',   'fail',    'FAIL',         'a node is marked FAIL'),
  row('vote-request',   UP,               'line', 'election',  'vote?',   'vote?',        'a replica requests a vote'),
  row('vote',           UP,               'full', 'election',  'vote',    'vote',         'a primary grants its vote'),
  row('failover-start', STAR,             'full', 'election',  'mfstart', 'pause writes', 'starts a manual failover'),
  row('update',         SQUARE,           'full', 'news',      'update',  'UPDATE',       'slots have a new owner'),
  row('shard-record',   STAR,             'line', 'news',      'record',  'record',       'a shard record (quorum)'),
  row('shard-status',   PLUS,             'line', 'heartbeat', 'status',  'status',       'records stored (quorum)'),
  row('publish',        SQUARE,           'line', 'news',      'publish', 'PUBLISH',      'a Pub/Sub message'),
  row('stream',         'M-6-3H6M-6 3H6', 'line', 'clients',   'stream',  'data',         'the replication stream'),
  row('request',        DIAMOND,          'line', 'clients',   'request', 'request',      'a client request'),
  row('reply',          DIAMOND,          'full', 'clients',   'reply',   'reply',        'a reply to a client'),
];

export const STYLE_OF: ReadonlyMap<FlightKind, PacketStyle> = new Map(PACKET_STYLES.map((one) => [one.look, one]));
