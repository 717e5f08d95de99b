/** Reads what the diagram writes beside a packet. It runs for every transmission, so it reads only the first bytes. */
import { HEADER } from '../../../gossip/bus/packet-layout.js';
import { only, readRecord } from '../../../gossip/bus/record.js';
import type { Flight, FlightKind } from '../types.js';

const COUNT = only(HEADER, 'count');
const HEAD_BYTES = 96;
const SELECT = /^\*2\r\n\$6\r\nSELECT\r\n\$\d+\r\n\d+\r\n(?=\*)/;
const COMMAND = /^\*\d+\r\n\$\d+\r\n([a-z_-]{1,20})\r\n(?:\$\d+\r\n([a-z]{1,12})\r\n)?/i;
const STATUS = /^[+-]([A-Z]{1,20})\b/;
const RDB = /^(\$EOF:|(\$\d+\r\n)?(REDIS|VALKEY)\d)/;

export function summaryOf(look: FlightKind, bytes: Uint8Array): Pick<Flight, 'name' | 'gossip'> {
  if (look === 'ping' || look === 'pong') return { gossip: readRecord(COUNT, bytes, 0).count };
  if (look !== 'request' && look !== 'reply' && look !== 'stream') return {};
  const head = String.fromCharCode(...bytes.subarray(0, HEAD_BYTES));
  const name = STATUS.exec(head)?.[1] ?? (look === 'reply' ? undefined : commandIn(head));
  return name === undefined ? {} : { name };
}

function commandIn(head: string): string | undefined {
  if (RDB.test(head)) return 'RDB';
  const [, command, subcommand] = COMMAND.exec(head.replace(SELECT, '')) ?? [];
  const name = command?.toUpperCase();
  return (name === 'CLUSTER' || name === 'REPLCONF') && subcommand ? `${name} ${subcommand.toUpperCase()}` : name;
}
