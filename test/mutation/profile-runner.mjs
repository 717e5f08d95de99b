/**
 * The Vitest runner of `profiles.mjs`. It runs a test once to see which cells of the profile table it reads, and again
 * with all of those set back. Most tests still pass. If one fails, halving the set finds the cells that it catches.
 */
import { setMaxListeners } from 'node:events';
import { inject, TestRunner } from 'vitest';
import { isInconclusive } from './exchange.mjs';

const read = new Set();
let mutated = new Set();
/** Maps each cell that is not caught yet to the name of the test to try, or to null for every test. */
let uncaught;

/** Called by the instrumented table whenever a cell is read. */
globalThis.isCellSetBack = (cell) => {
  read.add(cell);
  return mutated.has(cell);
};

async function failsWith(cells, test) {
  mutated = new Set(cells);
  try {
    await TestRunner.getTestFn(test)();
    return test.result.state === 'fail'; // `expect.soft` does not throw
  } catch (error) {
    if (isInconclusive(error)) throw error;
    return true;
  } finally {
    mutated = new Set();
    Object.assign(test.result, { state: 'run', errors: undefined });
  }
}

async function caughtAmong(cells, test) {
  if (cells.length === 0 || !(await failsWith(cells, test))) return [];
  // A test that shares state between its runs also fails without a mutation, and then proves nothing.
  if (cells.length === 1) return (await failsWith([], test)) ? [] : cells;
  const half = cells.length >> 1;
  return [...(await caughtAmong(cells.slice(0, half), test)), ...(await caughtAmong(cells.slice(half), test))];
}

export default class extends TestRunner {
  importFile(path, source) {
    uncaught ??= new Map(inject('cells'));
    if (uncaught.size > 0) return super.importFile(path, source);
  }

  async runTask(test) {
    const name = `${test.file.name}: ${test.fullTestName}`;
    const wanted = [...uncaught].flatMap(([cell, catcher]) => (catcher === null || catcher === name ? [cell] : []));
    if (wanted.length === 0) return;
    setMaxListeners(0, test.context.signal); // every run of a test adds a listener
    read.clear();
    await TestRunner.getTestFn(test)();
    if (test.result.state === 'fail') return;
    const cells = wanted.filter((cell) => read.has(cell));
    test.meta.caught = await caughtAmong(cells, test);
    for (const cell of test.meta.caught) uncaught.delete(cell);
  }
}
