/**
 * The panel for the selected link, with controls to cut it, delay it or add packet loss. A fault can apply to one
 * direction only, which gives the two nodes different views of each other.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Action } from '../../../playback/types.js';
import type { Lab } from '../lab.js';
import { Panel } from '../panel.js';
import { fixesOf } from './faults.js';

type Direction = readonly [from: string, to: string];

const DELAYS_MS = [100, 1000, 5000];
const LOSSES = [0.1, 0.5];

export function LinkPanel({ lab, from, to }: { lab: Lab; from: string; to: string }): JSX.Element {
  const [direction, setDirection] = useState('both');
  const choices: readonly (readonly [string, string, readonly Direction[]])[] = [
    [
      'both',
      'both directions',
      [
        [from, to],
        [to, from],
      ],
    ],
    ['there', `from ${from} to ${to}`, [[from, to]]],
    ['back', `from ${to} to ${from}`, [[to, from]]],
  ];
  const ways = choices.find(([name]) => name === direction)![2];
  const actionButton = (label: string, action: (way: Direction) => Action): JSX.Element | null =>
    lab.can(action([from, to]).kind) ? (
      <button key={label} type="button" onClick={() => void lab.act(...ways.map(action))}>
        {label}
      </button>
    ) : null;
  // The slow link of a live cluster has one delay for both directions.
  const delaysMs = lab.backend.capabilities.time || direction === 'both' ? DELAYS_MS : [];
  const faults = (lab.snapshot?.ways ?? []).filter((way) => ways.some(([a, b]) => way.from === a && way.to === b));
  const restore = (): void => {
    if (faults.length > 0) void lab.act(...faults.flatMap(fixesOf));
  };
  return (
    <Panel title="Link" aside={`${from} and ${to}`} onClose={() => lab.select(null)}>
      <fieldset class="choice">
        <legend>Direction</legend>
        {choices.map(([name, text]) => (
          <label key={name}>
            <input type="radio" name="direction" checked={direction === name} onChange={() => setDirection(name)} />
            {text}
          </label>
        ))}
      </fieldset>
      <div class="controls">
        {actionButton('Cut', ([a, b]) => ({ kind: 'cut', from: [a], to: [b] }))}
        <button type="button" onClick={restore}>
          Restore
        </button>
      </div>
      <div class="controls">
        {delaysMs.map((ms) =>
          actionButton(`Delay up to ${ms / 1000} s`, ([a, b]) => ({ kind: 'delay', from: a, to: b, ms })),
        )}
      </div>
      <div class="controls">
        {LOSSES.map((share) =>
          actionButton(`Lose ${share * 100}%`, ([a, b]) => ({ kind: 'lose', from: a, to: b, share })),
        )}
      </div>
    </Panel>
  );
}
