/** The regular seeds, part 2 of 4. Separate files run on separate workers. */
import { testSeeds } from './test-seeds.js';

testSeeds(51, 100);
