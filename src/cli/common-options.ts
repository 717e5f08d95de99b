/** Options and limits that several subcommands share. */
import { flagOption, stringOption, withDefault } from './subcommand.js';

export const DEFAULT_DIR = 'sextet-data';
/**
 * The maximum number of nodes. The cluster bus is a full mesh, so a larger cluster needs too many connections for one
 * machine.
 */
export const MAX_NODES = 1000;
export const PORT_RANGE = { min: 0, max: 65_535 };

export const DIR_OPTION = withDefault(
  stringOption('--dir <dir>', 'data directory of the cluster', { env: 'SEXTET_DIR' }),
  DEFAULT_DIR,
);

/** This option is handled in main.ts, because the terminal is created before the command line is parsed. */
export const NO_COLOR_OPTION = flagOption('--no-color', 'disable colored output');
