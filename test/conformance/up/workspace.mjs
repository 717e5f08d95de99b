/** What each case has to itself, so that cases can run side by side: a directory, a log and ports. */
import { randomInt } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BUS_PORT_OFFSET, isPortFree, reserve } from '../../support/ports.mjs';

const BLOCK_SIZE = 20;

/**
 * Reserves consecutive ports until this process ends, and returns the first. They lie between the ranges of `--port 0`,
 * because another `up` would take those while the nodes are stopped. `ranges` repeats the block every 100 ports.
 */
export async function reservePorts(ranges = 1) {
  for (;;) {
    const first = randomInt(200, 228 - ranges) * 100 + randomInt(1, 100 / BLOCK_SIZE) * BLOCK_SIZE;
    const blocks = await Promise.all(Array.from({ length: ranges }, (_, i) => reserveBlock(first + 100 * i)));
    if (blocks.every(Boolean)) return first;
  }
}

async function reserveBlock(first) {
  const ports = Array.from({ length: BLOCK_SIZE }, (_, i) => [first + i, first + i + BUS_PORT_OFFSET]).flat();
  return (await reserve(first + BLOCK_SIZE - 1)) && (await Promise.all(ports.map(isPortFree))).every(Boolean);
}

/** Keeps the directory and the list of steps if `act` fails. The path has a symbolic link, as /tmp has on macOS. */
export async function withWorkspace(isVerbose, act) {
  const parent = mkdtempSync(join(tmpdir(), 'sextet-up-'));
  mkdirSync(join(parent, 'real'));
  symlinkSync('real', join(parent, 'link'));
  const log = (text) => {
    const line = `${process.uptime().toFixed(1)} ${text.trimEnd()}`;
    if (isVerbose) console.log(line);
    writeFileSync(join(parent, 'steps.log'), `${line}\n`, { flag: 'a' });
  };
  try {
    await act(join(parent, 'link'), log);
  } catch (error) {
    console.log(`The steps and the nodes' files are in ${parent}`);
    throw error;
  }
  rmSync(parent, { recursive: true });
}
