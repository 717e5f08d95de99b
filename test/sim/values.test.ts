/** The values that simulated clients write. */
import { expect, test } from 'vitest';
import { BUILTIN_MODULES } from '../../src/modules/builtin.js';
import { isIn, Ledger } from '../../src/sim/clients/ledger.js';
import { FORMATS, MAX_FILTER_ITEMS, storedValue } from '../../src/sim/clients/values.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';

test('no false positive hides a write that a Bloom filter has lost', () => {
  const sim = new Simulation(1);
  sim.modules = BUILTIN_MODULES;
  const machine = sim.addMachine(7001, ['loadmodule redisbloom.so']);
  machine.boot();
  machine.command('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  sim.pass(2500);
  const ledger = new Ledger();
  for (let lost = 0; lost < MAX_FILTER_ITEMS; lost++) {
    const key = ledger.newKey(`filter${lost}`, 'bloom');
    for (let i = 0; i < MAX_FILTER_ITEMS; i++) {
      const { token } = ledger.begin(key, false, 0);
      if (i !== lost) machine.command(...FORMATS.bloom.write(key, token));
    }
    const found = storedValue(machine.node, key);
    expect(key.writes.flatMap((write, i) => (isIn(found, write) ? [] : [i]))).toEqual([lost]);
    expect(String(machine.command(...FORMATS.bloom.read(key)))).toBe(':0\r\n');
  }
});
