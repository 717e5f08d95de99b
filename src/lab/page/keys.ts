/**
 * Keys for everything that one does often. The table is also what `?` shows. A key that is typed into a field belongs
 * to the field, and one with Ctrl, Alt or Meta to the browser.
 */
import type { Deed } from '../../sim/playback/terms.js';
import type { Lab } from './lab.js';
import { BACK_MS } from './time/moment.js';

/** The key as the browser calls it and as the keyboard does, what it does, and how. */
export type KeyRow = readonly [key: string, name: string, does: string, act: (lab: Lab) => void];

// biome-ignore format: a table
const TIME_KEYS: readonly KeyRow[] = [
  [' ',          'Space', 'play, pause',                      (lab) => lab.playOrPause()],
  ['ArrowLeft',  '←',     'three seconds back',               ({ player }) => player.jump(-BACK_MS)],
  ['ArrowRight', '→',     'three seconds on',                 ({ player }) => player.jump(BACK_MS)],
  ['n',          'n',     'on to the next thing that matters', (lab) => void lab.skip()],
  ['b',          'b',     'back to the one before',           (lab) => lab.back()],
  ['.',          '.',     'next event',                       (lab) => void lab.step('event')],
  ['h',          'h',     'next heartbeat',                   (lab) => void lab.step('heartbeat')],
  ['-',          '−',     'slower',                           ({ player }) => player.shift(-1)],
  ['+',          '+',     'faster',                           ({ player }) => player.shift(1)],
  ['l',          'l',     'lessons',                          (lab) => lab.show('lessons')],
  ['r',          'r',     'new run',                          (lab) => lab.show('new-run')],
  ['s',          's',     'share: a link to this moment',     (lab) => lab.show('share')],
];

// biome-ignore format: a table
const KEYS: readonly KeyRow[] = [
  ['k',          'k',     'kill the node, or start it again', (lab) => killOrStart(lab)],
  ['p',          'p',     'pause the node, or let it go on',  (lab) => pauseOrResume(lab)],
  ['c',          'c',     'type at the node',                 () => focusOn('.console input')],
  ['w',          'w',     'ask the node why',                 () => focusOn('.why select')],
  ['a',          'a',     'add a node',                       (lab) => actIfAble(lab, { kind: 'add' })],
  ['Escape',     'Esc',   'select nothing',                   (lab) => letGo(lab)],
  ['t',          't',     'light, dark',                      (lab) => lab.switchTheme()],
  ['?',          '?',     'these keys',                       (lab) => lab.show('keys')],
];

/** A cluster that really runs has no other moment than now, and so no keys for it. */
export function keysOf(lab: Lab): readonly KeyRow[] {
  return lab.spectacle.abilities.time ? [...TIME_KEYS, ...KEYS] : KEYS;
}

const DIGIT = /^[1-9]$/;

export function onKey(lab: Lab, event: KeyboardEvent): void {
  if (event.ctrlKey || event.altKey || event.metaKey || lab.window !== null || isTaken(event)) return;
  const node = DIGIT.test(event.key) ? lab.order.toSorted()[Number(event.key) - 1] : undefined;
  const row = keysOf(lab).find(([key]) => key === (event.key === '=' ? '+' : event.key));
  if (node === undefined && row === undefined) return;
  event.preventDefault();
  if (node === undefined) row![3](lab);
  else lab.select({ kind: 'node', node });
}

/** Whether the element with the focus has its own use for the key. */
function isTaken({ target, key }: KeyboardEvent): boolean {
  if (!(target instanceof HTMLElement) || key === 'Escape') return false;
  if (target.matches('textarea, select, input:not([type="range"], [type="checkbox"], [type="radio"])')) return true;
  return key === ' ' && target.matches('button, summary, input:not([type="range"])');
}

function actIfAble(lab: Lab, deed: Deed): void {
  if (lab.can(deed.kind)) void lab.act(deed);
}

function killOrStart(lab: Lab): void {
  const node = lab.selectedNode;
  if (node) actIfAble(lab, { kind: node.life === 'dead' ? 'start' : 'kill', node: node.name });
}

function pauseOrResume(lab: Lab): void {
  const node = lab.selectedNode;
  if (node) actIfAble(lab, { kind: node.life === 'paused' ? 'resume' : 'pause', node: node.name });
}

/** Leaves a field, too: while it has the focus, all other keys are its own. */
function letGo(lab: Lab): void {
  document.querySelector<HTMLElement>('input:focus, select:focus')?.blur();
  lab.select(null);
}

function focusOn(selector: string): void {
  document.querySelector<HTMLElement>(selector)?.focus();
}
