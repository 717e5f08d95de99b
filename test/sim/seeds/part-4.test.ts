/** The regular seeds, part 4 of 4. Separate files run on separate workers. */
import { holdForSeeds } from './hold.js';

holdForSeeds(151, 200);
