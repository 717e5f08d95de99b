/** Checks that the memory and the open files of one process stay level. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../support/checks.mjs';
import { residentKiB } from '../../support/process-stats.mjs';
import { SEXTET_SERVER } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';

export const PROBED_SEXTET = [
  process.execPath,
  '-r',
  join(import.meta.dirname, 'heap-probe.cjs'),
  SEXTET_SERVER,
  '{conf}',
];

/**
 * The allowed growth. RSS is a coarse measure, because V8 can enlarge its young generation by 32 MiB at any time. The
 * heap and the buffers are measured without garbage. The buffers grow once by 32 MiB of mostly untouched memory, when
 * the arena takes its first full segment and its reserve.
 */
const ALLOWANCES = {
  'private RSS in KiB': 48 * 1024,
  'used_memory in KiB': 2 * 1024,
  'open files': 16,
  'heap in KiB': 4 * 1024,
  'buffers in KiB': 40 * 1024,
};

export class MemoryWatch {
  #samples = [];

  constructor(node) {
    this.node = node;
  }

  async sample() {
    const { pid } = this.node.server;
    const usedKiB = Math.round((await this.node.field('memory', 'used_memory')) / 1024);
    const live = this.node.kind === 'ours' ? await this.#liveKiB() : [0, 0];
    this.#samples.push([residentKiB(pid, 'RssAnon'), usedKiB, readdirSync(`/proc/${pid}/fd`).length, ...live]);
  }

  async #liveKiB() {
    const { server } = this.node;
    server.process.kill('SIGUSR2');
    const report = await until(() => [...server.log().matchAll(/^live (\d+) (\d+)\n/gm)][this.#samples.length]);
    return report.slice(1).map((bytes) => Math.round(bytes / 1024));
  }

  /** Compares the medians of the second and the last quarter of the run. The first quarter is the warm-up. */
  expectLevel() {
    const quarter = this.#samples.length / 4;
    const figures = Object.entries(ALLOWANCES).map(([name, allowance], column) => {
      const medians = [0, 1, 2, 3].map((i) => {
        const samples = this.#samples.slice(Math.floor(i * quarter), Math.ceil((i + 1) * quarter));
        return samples.map((sample) => sample[column]).sort((a, b) => a - b)[samples.length >> 1];
      });
      return { text: `${name} ${medians.join(', ')}`, grows: medians[3] - medians[1] > allowance };
    });
    const lines = figures.map(({ text, grows }) => `${text}${grows ? ' (grows)' : ''}`);
    expect(!figures.some(({ grows }) => grows), lines.join('\n'));
    return lines.join('; ');
  }
}
