/** What a server or sentinel takes from its environment once, and keeps during DEBUG RESTART. */
import { readFileSync } from 'node:fs';
import { claimBackground, IS_IN_BACKGROUND } from '../daemon.js';
import { isGenerated } from './home.js';
import { NODE_VARIABLE } from './launcher-protocol.js';
import { OneTimeInputs } from './one-time-inputs.js';

export interface Startup {
  readonly inputs: OneTimeInputs;
  /** The default of `--like`. */
  readonly like: string | undefined;
  /** True if a launcher of sextet has started the process. */
  readonly hasLauncher?: boolean;
  /** The directory that the launcher has given it. */
  readonly home?: string | undefined;
}

export function readStartup(): Startup {
  claimBackground();
  // sextet's own launchers write the profile into the file. A variable must not change it for existing data.
  const isManaged = (): boolean => NODE_VARIABLE in process.env || isGenerated(process.argv[2] ?? '-');
  const like = process.env.SEXTET_LIKE;
  return {
    inputs: new OneTimeInputs(IS_IN_BACKGROUND ? readFileSync(0, 'utf8') : undefined),
    hasLauncher: NODE_VARIABLE in process.env,
    home: process.env[NODE_VARIABLE],
    like: like && !isManaged() ? like : undefined,
  };
}
