/**
 * Runs a program that starts its own servers or workers, with a time limit, and captures its output.
 *
 * The program gets its own process group, so its children are killed when it exits or when `endRuns` is called.
 */
import { spawn } from 'node:child_process';
import { Missing } from '../../scripts/apt.mjs';
import { printSummary } from './checks.mjs';

/** The time allowed for remaining output after the exit. A server that left the group could hold the pipe forever. */
const DRAIN_MS = 2_000;

const groups = new Set();

export function endRuns() {
  for (const pid of groups) endGroup(pid);
}

/** @returns {Promise<{ text: string, timedOut: boolean, seconds: number }>} `hear` also receives each output chunk */
export function runGroup(program, args, { cwd, env = process.env, limitMs, hear = () => {} }) {
  const begunAt = performance.now();
  return new Promise((resolve) => {
    const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    groups.add(child.pid);
    const chunks = [];
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        chunks.push(chunk);
        hear(chunk);
      });
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      endGroup(child.pid);
    }, limitMs);
    child.once('exit', () => {
      endGroup(child.pid);
      const hangUp = () => {
        for (const stream of [child.stdout, child.stderr]) stream.destroy();
      };
      setTimeout(hangUp, DRAIN_MS).unref();
    });
    child.once('close', (code) => {
      clearTimeout(timer);
      const text = Buffer.concat(chunks).toString('utf8');
      resolve({ text, code, timedOut, seconds: (performance.now() - begunAt) / 1000 });
    });
  });
}

/** Runs `main`, which may return the exit code. A missing prerequisite or an exception counts as one failure. */
export async function finish(main, cleanUp = async () => {}) {
  try {
    process.exitCode = (await main()) ?? process.exitCode;
  } catch (failure) {
    console.error(failure instanceof Missing ? `conformance: ${failure.message}` : failure);
    printSummary(0, 1);
  } finally {
    await cleanUp();
  }
}

function endGroup(pid) {
  groups.delete(pid);
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // the group has already exited
  }
}
