/**
 * Keyboard shortcuts. The `?` dialog shows the same table. Keys typed into a field, or with Ctrl, Alt or Meta, are
 * ignored.
 */
import type { Action } from '../../playback/types.js';
import { processOf } from './controls/faults.js';
import type { Lab } from './lab.js';
import { BACK_MS } from './time/format.js';

/** `key` is the value of `KeyboardEvent.key`, and `name` is the label shown to the user. */
export type KeyRow = readonly [key: string, name: string, does: string, act: (lab: Lab) => void];

// biome-ignore format: a table
const TIME_KEYS: readonly KeyRow[] = [
  [' ',          'Space', 'play or pause',                (lab) => lab.playOrPause()],
  ['ArrowLeft',  '←',     'back three seconds',           ({ player }) => player.jump(-BACK_MS)],
  ['ArrowRight', '→',     'forward three seconds',        ({ player }) => player.jump(BACK_MS)],
  ['n',          'n',     'next state change',            (lab) => void lab.skip()],
  ['b',          'b',     'previous state change',        (lab) => lab.back()],
  ['.',          '.',     'next event',                   (lab) => void lab.step('event')],
  ['h',          'h',     'next heartbeat',               (lab) => void lab.step('heartbeat')],
  ['-',          '−',     'slower',                       ({ player }) => player.shift(-1)],
  ['+',          '+',     'faster',                       ({ player }) => player.shift(1)],
  ['l',          'l',     'lessons',                      (lab) => lab.show('lessons')],
  ['r',          'r',     'new run',                      (lab) => lab.show('new-run')],
  ['s',          's',     'share a link to this time',    (lab) => lab.show('share')],
];

// biome-ignore format: a table
const KEYS: readonly KeyRow[] = [
  ['k',          'k',     'kill or start the node',       (lab) => killOrStart(lab)],
  ['p',          'p',     'pause or resume the node',     (lab) => pauseOrResume(lab)],
  ['c',          'c',     'focus the node’s console',     () => focusOn('.console input')],
  ['w',          'w',     'explain the node’s decisions', () => focusOn('.why select')],
  ['a',          'a',     'add a node',                   (lab) => actIfAble(lab, { kind: 'add' })],
  ['Escape',     'Esc',   'clear the selection',          (lab) => clearSelection(lab)],
  ['t',          't',     'switch the theme',             (lab) => lab.switchTheme()],
  ['?',          '?',     'show these shortcuts',         (lab) => lab.show('keys')],
];

/**
 * Returns the available shortcuts. The playback shortcuts are omitted for a live cluster, which has no playback
 * controls.
 */
export function keysOf(lab: Lab): readonly KeyRow[] {
  return lab.backend.capabilities.time ? [...TIME_KEYS, ...KEYS] : KEYS;
}

const DIGIT = /^[1-9]$/;

export function onKey(lab: Lab, event: KeyboardEvent): void {
  if (event.ctrlKey || event.altKey || event.metaKey || lab.window !== null || isTaken(event)) return;
  const node = DIGIT.test(event.key) ? lab.order.toSorted()[Number(event.key) - 1] : undefined;
  const row = keysOf(lab).find(([key]) => key === (event.key === '=' ? '+' : event.key));
  if (node === undefined && row === undefined) return;
  event.preventDefault();
  // A held key may move through time, but must not kill and start a node in turns.
  if (event.repeat && (event.key === ' ' || !TIME_KEYS.includes(row!))) return;
  if (node === undefined) row![3](lab);
  else lab.select({ kind: 'node', node });
}

/** Returns true if the focused element handles the key itself. */
function isTaken({ target, key }: KeyboardEvent): boolean {
  if (!(target instanceof HTMLElement) || key === 'Escape') return false;
  if (target.matches('textarea, select, input:not([type="range"], [type="checkbox"], [type="radio"])')) return true;
  return key === ' ' && target.matches('button, summary, input:not([type="range"])');
}

function actIfAble(lab: Lab, action: Action): void {
  if (lab.can(action.kind)) void lab.act(action);
}

function killOrStart(lab: Lab): void {
  const node = lab.selectedNode;
  if (node) actIfAble(lab, { kind: processOf(node) === 'dead' ? 'start' : 'kill', node: node.name });
}

function pauseOrResume(lab: Lab): void {
  const node = lab.selectedNode;
  if (node) actIfAble(lab, { kind: processOf(node) === 'paused' ? 'resume' : 'pause', node: node.name });
}

/** Clears the selection. Also removes the focus from any input field, which would otherwise capture all shortcuts. */
function clearSelection(lab: Lab): void {
  document.querySelector<HTMLElement>('input:focus, select:focus')?.blur();
  lab.select(null);
}

function focusOn(selector: string): void {
  document.querySelector<HTMLElement>(selector)?.focus();
}
