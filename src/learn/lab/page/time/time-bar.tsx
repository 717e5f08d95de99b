/** The playback controls: play, step, speed and the timeline. `player.ts` implements their behaviour. */
import type { JSX } from 'preact';
import type { Lab } from '../lab.js';
import { BACK_MS, timeText, speedText } from './format.js';
import { SPEEDS } from './player.js';
import { TimeLine } from './time-line.js';

export function TimeBar({ lab }: { lab: Lab }): JSX.Element | null {
  const { player } = lab;
  if (!lab.backend.capabilities.time) return null;
  return (
    <footer>
      <div class="times">
        <button type="button" class="play" onClick={() => lab.playOrPause()}>
          {player.isPlaying ? 'Pause' : 'Play'}
        </button>
        <button type="button" data-repeats onClick={() => player.jump(-BACK_MS)}>
          Back 3 s
        </button>
        <span class="steps">
          Next
          <button type="button" data-repeats aria-label="Next event" onClick={() => void lab.step('event')}>
            event
          </button>
          <button type="button" data-repeats aria-label="Next heartbeat" onClick={() => void lab.step('heartbeat')}>
            heartbeat
          </button>
          <button type="button" data-repeats aria-label="Next state change" onClick={() => void lab.skip()}>
            change
          </button>
        </span>
        <SpeedControl lab={lab} />
        <span class="clock" role="timer" aria-label="Time" aria-busy={player.isSeeking}>
          {timeText(player.atMs)}
        </span>
      </div>
      <TimeLine lab={lab} />
    </footer>
  );
}

function SpeedControl({ lab: { player } }: { lab: Lab }): JSX.Element {
  const isSlowest = player.speed === SPEEDS[0];
  const isFastest = player.speed === SPEEDS.at(-1);
  return (
    <span class="pace">
      <button type="button" data-repeats aria-label="Slower" disabled={isSlowest} onClick={() => player.shift(-1)}>
        −
      </button>
      <output aria-label="Speed">{speedText(player.currentSpeed)}</output>
      <button type="button" data-repeats aria-label="Faster" disabled={isFastest} onClick={() => player.shift(1)}>
        +
      </button>
    </span>
  );
}
