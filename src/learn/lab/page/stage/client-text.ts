/** The lines of a client's card, and the box that fits them. */
import { parseRedirection } from '../../../playback/routing.js';
import { type Box, boxAt, type MeasureText } from './boxes.js';
import { type Client, isBackground, OPERATOR, VISITOR } from './clients.js';
import type { Layout } from './layout.js';

export interface CardLine {
  readonly text: string;
  /** The CSS classes. */
  readonly look: string;
  readonly isCode?: boolean;
}

export const TITLES: Readonly<Record<string, string>> = { [VISITOR]: 'redis-cli', [OPERATOR]: 'migration tool' };
/** Wide enough that a background client's card does not change with each request. In multiples of the font size. */
const MIN_WIDTH = 10;
const MONOSPACE_WIDTH = 0.62;
/** Lines break between words, so wrapped text needs more room than its length. */
const WRAP_FACTOR = 1.25;

export function cardLinesOf(client: Client): CardLine[] {
  const { name, earlier, request, acknowledged, refused, lost, members } = client;
  const lines: CardLine[] = [{ text: client.title ?? TITLES[name] ?? name, look: 'title' }];
  // A card on a phone has four lines, so a loss takes the place of a single client's counters.
  if (members || (lost === 0 && (isBackground(name) || acknowledged + refused > 0)))
    lines.push({ text: `${acknowledged} written${refused > 0 ? `, ${refused} refused` : ''}`, look: 'muted' });
  if (lost > 0) lines.push({ text: `${lost} acknowledged ${lost === 1 ? 'write' : 'writes'} lost`, look: 'title bad' });
  if (earlier) lines.push({ text: earlier, look: '', isCode: true });
  if (request !== '') lines.push({ text: request, look: '', isCode: true }, replyOf(client));
  return lines;
}

function replyOf({ name, answer, redirection }: Client): CardLine {
  const isRedirected = parseRedirection(answer) !== null;
  if (isRedirected && isBackground(name) && redirection?.kind === 'MOVED')
    return { text: `MOVED: ${redirection.to} owns the key`, look: 'reply redirected' };
  const tone = isRedirected ? 'redirected' : answer?.startsWith('(error)') ? 'bad' : '';
  return { text: answer?.replace(/^\(error\) /, '') ?? 'waiting…', look: `reply ${tone}`, isCode: true };
}

/** The font sizes and line heights are those of stage.css. A card scrolls if its text exceeds the layout's limits. */
export function clientBox(layout: Layout, client: Client, measure: MeasureText): Box {
  const { unit, isNarrow, clientWidth, clientHeight } = layout;
  const [fontSize, lineHeight] = isNarrow ? [layout.fontSize, 1.15] : [0.8 * unit, 1.25];
  const padding = (isNarrow ? 1.2 : 1.6) * unit;
  const widths = cardLinesOf(client).map(({ text, isCode }) =>
    isCode ? text.length * MONOSPACE_WIDTH * fontSize : measure(text.replace(/\d/g, '0'), fontSize),
  );
  const inner = Math.min(clientWidth - padding, Math.max(MIN_WIDTH * fontSize, ...widths));
  const rows = widths.reduce((sum, width) => sum + (width > inner ? Math.ceil((WRAP_FACTOR * width) / inner) : 1), 0);
  const height = Math.min(clientHeight, rows * lineHeight * fontSize + 0.9 * unit);
  return boxAt(layout.clients.get(client.name)!, inner + padding, height);
}
