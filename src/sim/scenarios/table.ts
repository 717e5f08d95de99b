/**
 * The named scenarios that `sextet sim story <name>` runs. The traces of the four tutorial scenarios also serve as
 * snapshot tests (test/sim/traces), so a change in behaviour appears as a diff.
 */
import { epochCollision } from './epoch-collision.js';
import { failover } from './failover.js';
import type { KnownBug } from './known-bug.js';
import { KNOWN_ELECTION_BUGS } from './known-elections.js';
import { KNOWN_FILE_BUGS } from './known-files.js';
import { KNOWN_MEMBER_BUGS } from './known-members.js';
import { KNOWN_MIGRATION_BUGS } from './known-migrations.js';
import { KNOWN_SLOT_BUGS } from './known-slots.js';
import { KNOWN_STALL_BUGS } from './known-stalls.js';
import { reshard } from './reshard.js';
import { splitBrain } from './split-brain.js';
import { type StageOptions, Stage } from './stage.js';

export interface Scenario {
  readonly name: string;
  readonly title: string;
  readonly setting: StageOptions;
  readonly play: (stage: Stage) => void;
}

const SIX = { seed: 1, primaries: 3, replicasEach: 1 } as const;

// biome-ignore format: a table
const TUTORIALS: readonly (readonly [name: string, title: string, play: Scenario['play']])[] = [
  ['failover',        'A primary dies, and its replica takes over.',              failover],
  ['split-brain',     'A partitioned primary keeps receiving writes from a client.', splitBrain],
  ['reshard',         'A slot is migrated while clients use it.',                       reshard],
  ['epoch-collision', 'Two primaries get the same config epoch.',             epochCollision],
];

export const SCENARIOS: readonly Scenario[] = TUTORIALS.map(([name, title, play]) => ({
  name,
  title,
  play,
  setting: SIX,
}));

const KNOWN: readonly KnownBug[] = [
  ...KNOWN_SLOT_BUGS,
  ...KNOWN_ELECTION_BUGS,
  ...KNOWN_MEMBER_BUGS,
  ...KNOWN_FILE_BUGS,
  ...KNOWN_MIGRATION_BUGS,
  ...KNOWN_STALL_BUGS,
];

/** Regression scenarios for known bugs in other servers, sorted by number. */
export const KNOWN_BUGS: readonly Scenario[] = [...KNOWN]
  .sort((a, b) => a[0] - b[0])
  .map(([, name, title, play, setting]) => ({
    name,
    title: `${title.charAt(0).toUpperCase()}${title.slice(1)}.`,
    play,
    setting: { ...SIX, ...setting },
  }));

/** Runs a scenario and returns its title, its trace and any violation as lines of text. */
export function traceScenario(scenario: Scenario): { readonly lines: string[]; readonly isBroken: boolean } {
  const stage = playScenario(scenario);
  const { violation, trace } = stage.sim;
  const end = violation === null ? [] : ['', `INVARIANT VIOLATED: ${violation.invariant}: ${violation.message}`];
  return { lines: [scenario.title, ...trace.lines, ...end], isBroken: violation !== null };
}

export function playScenario(scenario: Scenario): Stage {
  const stage = new Stage(scenario.setting);
  scenario.play(stage);
  return stage;
}
