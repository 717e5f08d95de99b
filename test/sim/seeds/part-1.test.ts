/** The regular seeds, part 1 of 4. Separate files run on separate workers. */
import { holdForSeeds } from './hold.js';

holdForSeeds(1, 50);
