/**
 * Shows the latest notable event above the diagram, in large type for projectors and as a live region for screen
 * readers.
 */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { sentenceOf, SHOWN_KINDS } from './sentence.js';

/** How long an event stays in the caption. */
const FRESH_MS = 4000;

export function Caption({ lab }: { lab: Lab }): JSX.Element {
  const { atMs } = lab.player;
  const mark = lab.marks.findLast((one) => SHOWN_KINDS.includes(one.kind) && one.atMs <= atMs);
  const isFresh = mark !== undefined && atMs - mark.atMs < FRESH_MS;
  return (
    <p class={`caption ${mark?.kind ?? ''}`} aria-live="polite">
      {isFresh ? sentenceOf(mark) : hintOf(lab)}
    </p>
  );
}

function hintOf({ snapshot, player, scenario, backend }: Lab): string {
  if (!backend.capabilities.time) return '';
  if (snapshot === null) return 'Starting the nodes…';
  return player.atMs === 0 && scenario.lesson === null ? 'Press Play, or open Lessons' : '';
}
