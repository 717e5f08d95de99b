import { test } from 'vitest';
import * as sextet from '../../src/package/start.js';
import { casesOf, checkVerdict, ORACLE } from './explore-oracle.mjs';

for (const each of ORACLE.filter(({ isSlow }) => !isSlow).flatMap(casesOf))
  test(each.title, () => checkVerdict(sextet, each), 60_000);
