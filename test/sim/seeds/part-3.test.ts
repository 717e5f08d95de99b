/** The regular seeds, part 3 of 4. Separate files run on separate workers. */
import { holdForSeeds } from './hold.js';

holdForSeeds(101, 150);
