/**
 * LOLWUT [VERSION v [columns [rows]]]: ASCII art followed by the version.
 *
 * The picture shows cluster nodes and the gossip links between them. The last line matches Redis, because clients look
 * for it.
 */
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';

const NODES = 6;
/** The maximum width and height, as in Redis. */
const MAX_SIDE = 1000;
const DEFAULT_COLUMNS = 66;
const DEFAULT_ROWS = 18;

interface Point {
  readonly x: number;
  readonly y: number;
}

export const lolwut: Handler = (request, reply, _db, session) => {
  let columns = DEFAULT_COLUMNS;
  let rows = DEFAULT_ROWS;
  if (request.argc >= 3 && request.is(1, 'version')) {
    if (Number.isNaN(readInteger(request, 2, reply))) return;
    if (takesSizes(integerAt(request, 2))) {
      columns = readSide(request, 3, DEFAULT_COLUMNS, reply);
      if (Number.isNaN(columns)) return;
      rows = readSide(request, 4, DEFAULT_ROWS, reply);
      if (Number.isNaN(rows)) return;
    }
  }
  const { server, version } = session.node.identity;
  const versionLine = `${server === 'valkey' ? 'Valkey' : 'Redis'} ver. ${version}\n`;
  reply.verbatim(draw(columns, rows, () => session.node.server.random()) + versionLine);
};

/** Only these LOLWUT versions accept size arguments. */
function takesSizes(version: number): boolean {
  return version === 5 || version === 6;
}

function readSide(request: Request, i: number, otherwise: number, reply: ReplyWriter): number {
  if (request.argc <= i) return otherwise;
  const side = readInteger(request, i, reply);
  return Number.isNaN(side) ? side : Math.min(Math.max(side, 1), MAX_SIDE);
}

function draw(columns: number, rows: number, random: () => number): string {
  const field = Array.from({ length: rows }, () => new Array<string>(columns).fill(' '));
  const nodes = placeNodes(columns, rows, random);
  for (const a of nodes) for (const b of nodes) if (a !== b) link(field, a, b);
  for (const [i, node] of nodes.entries()) mark(field, node, i < NODES / 2 ? '@' : 'o');
  return `${field.map((row) => row.join('').trimEnd()).join('\n')}\n`;
}

/** Places the nodes on an ellipse, each with a small random offset. */
function placeNodes(columns: number, rows: number, random: () => number): Point[] {
  const turn = random() * Math.PI;
  return Array.from({ length: NODES }, (_, i) => {
    const angle = turn + ((i + random() / 2) * 2 * Math.PI) / NODES;
    return {
      x: Math.round(((1 + Math.cos(angle)) * (columns - 1)) / 2),
      y: Math.round(((1 + Math.sin(angle)) * (rows - 1)) / 2),
    };
  });
}

function link(field: string[][], a: Point, b: Point): void {
  const steps = Math.max(Math.abs(b.x - a.x), Math.abs(b.y - a.y));
  for (let k = 1; k < steps; k++) {
    const x = Math.round(a.x + ((b.x - a.x) * k) / steps);
    const y = Math.round(a.y + ((b.y - a.y) * k) / steps);
    mark(field, { x, y }, '.');
  }
}

function mark(field: string[][], at: Point, sign: string): void {
  const row = field[at.y];
  if (row !== undefined) row[at.x] = sign;
}
