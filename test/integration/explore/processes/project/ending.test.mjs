import { test } from 'sextet/vitest';
import define from './ending.cjs';

define((title, run) => test(title, ({ server }) => run(server)));
