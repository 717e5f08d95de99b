/** The regular seeds, part 4 of 4. Separate files run on separate workers. */
import { testSeeds } from './test-seeds.js';

testSeeds(151, 200);
