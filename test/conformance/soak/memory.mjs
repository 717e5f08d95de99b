/** Checks that the memory and the open files of one process stay level. */
import { readdirSync } from 'node:fs';
import { expect } from '../../support/checks.mjs';
import { residentKiB } from '../../support/process-stats.mjs';

/** The allowed growth. V8 resizes its young generation in steps of up to 16 MiB, and slots come and go. */
const ALLOWANCES = { 'private RSS in KiB': 24 * 1024, 'used_memory in KiB': 2 * 1024, 'open files': 16 };

export class MemoryWatch {
  #samples = [];

  constructor(node) {
    this.node = node;
  }

  async sample() {
    const { pid } = this.node.server;
    const usedKiB = Math.round((await this.node.field('memory', 'used_memory')) / 1024);
    this.#samples.push([residentKiB(pid, 'RssAnon'), usedKiB, readdirSync(`/proc/${pid}/fd`).length]);
  }

  /** Compares the medians of the second and the last quarter of the run. The first quarter is the warm-up. */
  expectLevel() {
    const quarter = this.#samples.length / 4;
    const figures = Object.entries(ALLOWANCES).map(([name, allowance], column) => {
      const medians = [0, 1, 2, 3].map((i) => {
        const samples = this.#samples.slice(Math.floor(i * quarter), Math.ceil((i + 1) * quarter));
        return samples.map((sample) => sample[column]).sort((a, b) => a - b)[samples.length >> 1];
      });
      const text = `${name} ${medians.join(', ')}`;
      expect(medians[3] - medians[1] <= allowance, `growth by quarter: ${text}`);
      return text;
    });
    return figures.join('; ');
  }
}
