/** One run of HOTKEYS START. While it is active, the dispatcher times and reports every command. */
import type { Host, Timer } from '../../base/host.js';
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { KEY_FLAG } from '../../commands/row.js';
import type { HotKeyField, HotKeyOptions, HotKeyTracking } from '../../commands/server/hotkeys.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import { keySlot } from '../../slots/key-slot.js';
import { HeavyHitters } from './heavy-hitters.js';

/** Together, these bound the memory of a metric to about 4 MiB. A longer key is counted by its beginning. */
const TRACKED_KEYS = 4096;
const MAX_KEY_BYTES = 1024;

class Metric {
  allSlots = 0;
  selectedSlots = 0;
  sampled = 0;
  readonly keys = new HeavyHitters(TRACKED_KEYS);
}

export class HotKeys implements HotKeyTracking {
  /** The time that the counting itself has taken. */
  overheadMs = 0;
  private readonly cpu = new Metric();
  private readonly net = new Metric();
  /** The sum of the keys' shares, which are rounded down. */
  private keyBytes = 0;
  private readonly positions = new KeyPositions();
  private readonly startedAt: number;
  private readonly start: Clocks;
  private end: Clocks | null = null;
  private readonly timer: Timer | null;

  constructor(
    readonly options: HotKeyOptions,
    private readonly host: Host,
    private readonly onStop: () => void,
  ) {
    this.startedAt = host.wallMs();
    this.start = readClocks(host);
    this.timer = Number.isFinite(options.duration) ? host.after(options.duration * 1000, () => this.stop()) : null;
  }

  get isActive(): boolean {
    return this.end === null;
  }

  stop(): void {
    this.end = readClocks(this.host);
    this.timer?.cancel();
    this.onStop();
  }

  /** Divides the cost of a command evenly among its keys. A command without keys is not counted. */
  record(command: Command, request: Request, micros: number, bytes: number): void {
    const { cpu, net, options, positions, host } = this;
    const { buf, off, len } = request;
    const count = findKeys(command, request, positions);
    if (count === 0 || (positions.flags[0]! & KEY_FLAG.NOT_KEY) !== 0) return;
    cpu.allSlots += micros;
    net.allSlots += bytes;
    const first = positions.at[0]!;
    if (options.slots?.has(keySlot(buf, off[first]!, len[first]!)) === false) return;
    cpu.selectedSlots += micros;
    net.selectedSlots += bytes;
    if (options.sample > 1 && host.random() * options.sample >= 1) return;
    cpu.sampled += micros;
    net.sampled += bytes;
    this.keyBytes += bytes - (bytes % count);
    const beganAt = host.monotonicMs();
    for (let k = 0; k < count; k++) {
      const i = positions.at[k]!;
      const key = buf.toString('latin1', off[i], off[i]! + Math.min(len[i]!, MAX_KEY_BYTES));
      if (options.cpu) cpu.keys.add(key, micros / count);
      if (options.net) net.keys.add(key, Math.floor(bytes / count));
    }
    this.overheadMs += host.monotonicMs() - beganAt;
  }

  results(): readonly HotKeyField[] {
    const { cpu, net, options, start } = this;
    const end = this.end ?? readClocks(this.host);
    const hasSlots = options.slots !== null;
    const isSampled = hasSlots && options.sample > 1;
    // biome-ignore format: a table
    const rows: [isShown: boolean, ...HotKeyField][] = [
      [isSampled,   'sampled-commands-selected-slots-us',        cpu.sampled],
      [hasSlots,    'all-commands-selected-slots-us',            cpu.selectedSlots],
      [true,        'all-commands-all-slots-us',                 cpu.allSlots],
      [isSampled,   'net-bytes-sampled-commands-selected-slots', net.sampled],
      [hasSlots,    'net-bytes-all-commands-selected-slots',     net.selectedSlots],
      [true,        'net-bytes-all-commands-all-slots',          net.allSlots],
      [true,        'collection-start-time-unix-ms',             this.startedAt],
      [true,        'collection-duration-ms',                    end.monotonicMs - start.monotonicMs],
      [options.cpu, 'total-cpu-time-user-ms',                    end.userMs - start.userMs],
      [options.cpu, 'total-cpu-time-sys-ms',                     end.systemMs - start.systemMs],
      [options.net, 'total-net-bytes',                           this.keyBytes],
      [options.cpu, 'by-cpu-time-us',                            cpu.keys.top(options.count).flat()],
      [options.net, 'by-net-bytes',                              net.keys.top(options.count).flat()],
    ];
    return rows.filter(([isShown]) => isShown).map(([, ...field]) => field);
  }
}

type Clocks = Readonly<Record<'monotonicMs' | 'userMs' | 'systemMs', number>>;

function readClocks(host: Host): Clocks {
  const { user, system } = host.process.cpu();
  return { monotonicMs: host.monotonicMs(), userMs: user * 1000, systemMs: system * 1000 };
}
