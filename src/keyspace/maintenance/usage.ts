/**
 * The LRU or LFU clock of a key: 24 bits in its entry (bits 8–31 of `meta`).
 *
 *   lru   │ seconds, modulo 2^24 (194 days)         │
 *   lfu   │ minute of the last decay (16) │ count (8) │     the count is logarithmic and decays while the key is idle
 *
 * `maxmemory-policy` determines the format. As in Redis, after a policy change a key has a meaningless value until it
 * is accessed again.
 */

export type UsageKind = 'lru' | 'lfu';

const CLOCK_MASK = 0xffffff;
const MINUTE_MASK = 0xffff;
/** The initial count of a new key, so that it is not evicted immediately (Redis' LFU_INIT_VAL). */
const LFU_START = 5;
const LFU_MAX = 255;

export class Usage {
  /** The `lfu-log-factor` and `lfu-decay-time` (in minutes) settings. */
  logFactor = 10;
  decayMinutes = 1;
  random: () => number = () => 0;

  lruBits(now: number): number {
    return (Math.floor(now / 1000) & CLOCK_MASK) << 8;
  }

  /**
   * Returns the LRU bits for a key that has been idle for `seconds`. As in Redis, the result is only approximate if the
   * last access was before the 24-bit clock last wrapped around.
   */
  idleBits(now: number, seconds: number): number {
    const clock = Math.floor(now / 1000) & CLOCK_MASK;
    return (seconds <= clock ? clock - seconds : (clock + (CLOCK_MASK >> 1)) % CLOCK_MASK) << 8;
  }

  freshLfuBits(now: number): number {
    return this.lfuBits(now, LFU_START);
  }

  lfuBits(now: number, count: number): number {
    return ((minuteOf(now) << 8) | count) << 8;
  }

  /** Returns the LFU bits of a key after an access (`updateLFU`). */
  touchLfu(bits: number, now: number): number {
    let count = this.frequency(bits, now);
    if (count < LFU_MAX) {
      const base = Math.max(0, count - LFU_START);
      if (this.random() < 1 / (base * this.logFactor + 1)) count++;
    }
    return this.lfuBits(now, count);
  }

  /** Returns the LFU counter, reduced by the decay since the last access (OBJECT FREQ). */
  frequency(bits: number, now: number): number {
    const value = bits >>> 8;
    const minutes = (minuteOf(now) - (value >>> 8)) & MINUTE_MASK;
    const periods = this.decayMinutes === 0 ? 0 : Math.floor(minutes / this.decayMinutes);
    return Math.max(0, (value & 0xff) - periods);
  }

  /** Returns the number of seconds since the last access (OBJECT IDLETIME). */
  idleSeconds(bits: number, now: number): number {
    return (Math.floor(now / 1000) - (bits >>> 8)) & CLOCK_MASK;
  }
}

function minuteOf(now: number): number {
  return Math.floor(now / 60_000) & MINUTE_MASK;
}
