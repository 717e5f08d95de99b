/**
 * The setup file that SEXTET_FORCE_COMPACTION=1 adds. It puts every node of this process into the test mode of
 * compaction, also those of the simulator and the embedded API. A server process reads the variable itself.
 */
import { beforeEach, vi } from 'vitest';
import { Node } from '../../src/node/node.js';

beforeEach(() => {
  const { start } = Node.prototype;
  const spy = vi.spyOn(Node.prototype, 'start').mockImplementation(function (this: Node, ready) {
    this.forceCompaction();
    start.call(this, ready);
  });
  return () => spy.mockRestore();
});
