/** The regular seeds, part 1 of 4. Separate files run on separate workers. */
import { testSeeds } from './test-seeds.js';

testSeeds(1, 50);
