/** The regular seeds, part 2 of 4. Separate files run on separate workers. */
import { holdForSeeds } from './hold.js';

holdForSeeds(51, 100);
