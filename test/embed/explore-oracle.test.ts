import { test } from 'vitest';
import * as sextet from '../../src/embed/start.js';
import { checkVerdict, ORACLE } from './explore-oracle.mjs';

for (const row of ORACLE.filter(({ isSlow }) => !isSlow))
  for (const [variant, [verdict]] of Object.entries(row.variants))
    test(`${row.name} (${variant}): ${verdict}`, () => checkVerdict(sextet, row, variant), 60_000);
