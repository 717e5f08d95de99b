/**
 * The timeline: a slider with a tick for each notable event. The time span that it covers grows in steps, so that the
 * ticks do not move constantly.
 */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Mark } from '../../../playback/types.js';
import { type Lab, NOTABLE_KINDS } from '../lab.js';
import { timeText } from './format.js';

const LENGTHS_S = [10, 20, 30, 60, 120, 180, 300, 600, 1200, 1800, 3600];
/** Ticks that are closer together than this fraction of the timeline's length are merged. */
const GRAIN = 1 / 300;

export function TimeLine({ lab }: { lab: Lab }): JSX.Element {
  const { player, marks } = lab;
  const known = Math.max(player.knownUntilMs, player.atMs);
  const length = (LENGTHS_S.find((seconds) => seconds * 1000 >= known) ?? Math.ceil(known / 3.6e6) * 3600) * 1000;
  const share = (atMs: number): string => `${(atMs / length) * 100}%`;
  const ticks = useMemo(
    () =>
      ticksOf(marks, length).map(({ atMs, kind }) => (
        <i key={`${atMs} ${kind}`} class={`tick ${kind}`} style={{ left: share(atMs) }} />
      )),
    [marks, length],
  );
  return (
    <div class="line">
      <div class="known" style={{ width: share(known) }} />
      <div class="past" style={{ width: share(player.atMs) }} />
      {ticks}
      <input
        type="range"
        min={0}
        max={length}
        step={1}
        value={player.atMs}
        aria-label="Time"
        aria-valuetext={timeText(player.atMs)}
        onInput={(event) => player.seek(Number(event.currentTarget.value))}
      />
      <span class="end">{timeText(length).replace(/\.?0+( s)?$/, '$1')}</span>
    </div>
  );
}

function ticksOf(marks: readonly Mark[], length: number): readonly Mark[] {
  const layout = new Map<number, Mark>();
  for (const mark of marks) {
    const position = Math.round(mark.atMs / length / GRAIN);
    const there = layout.get(position);
    if (
      NOTABLE_KINDS.includes(mark.kind) &&
      NOTABLE_KINDS.indexOf(mark.kind) >= (there ? NOTABLE_KINDS.indexOf(there.kind) : 0)
    )
      layout.set(position, mark);
  }
  return [...layout.values()];
}
