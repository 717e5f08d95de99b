/** A port that two allocators share can be taken from a server while a test restarts it. */
import { expect, test } from 'vitest';
import { SINGLE_PORTS as PORT_RANGE } from '../../src/deploy/ports.js';
import { portsFrom, startAnywhere, withBusPorts } from '../../src/deploy/ports.js';
import { PORT_RANGES } from './ports.mjs';

const FIRST_EPHEMERAL_PORT = 32_768;

test('the test API, `--port 0`, the launcher, the guides and the official suites draw from separate ranges', () => {
  const anywhere = { first: startAnywhere(0), count: startAnywhere(1) - startAnywhere(0) };
  const ports = [anywhere, ...Object.values(PORT_RANGES)]
    .flatMap(({ first, count }) => withBusPorts(portsFrom(first, count), true))
    .concat(portsFrom(PORT_RANGE.first, PORT_RANGE.count)); // the test API draws its bus ports too
  expect(new Set(ports).size).toBe(ports.length);
  expect(Math.max(...ports)).toBeLessThan(FIRST_EPHEMERAL_PORT);
});
