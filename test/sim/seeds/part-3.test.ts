/** The regular seeds, part 3 of 4. Separate files run on separate workers. */
import { testSeeds } from './test-seeds.js';

testSeeds(101, 150);
