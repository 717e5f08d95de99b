/** The text inside a node, and the size that it needs. */
import type { Topic } from '../../../lessons/lesson.js';
import type { NodeSnapshot } from '../../../playback/types.js';
import { type Box, boxAt, type MeasureText } from './boxes.js';
import type { Layout } from './layout.js';

/** The topics that a selected node shows. */
export const ALL_TOPICS: readonly Topic[] = ['configEpoch', 'currentEpoch', 'keys', 'offset'];
const MAX_VALUE_LENGTH = 6;

export function roleOf({ life, role, primary, kind, isUnreachable }: NodeSnapshot): string {
  if (life === 'dead') return isUnreachable ? 'unreachable' : 'down';
  if (life === 'paused') return 'paused';
  if (kind === 'sentinel' || kind === 'proxy') return kind;
  return role === 'replica' ? `replica of ${primary ?? '?'}` : 'primary';
}

/** `key` is the key whose value the snapshot holds. */
export function factsOf(node: NodeSnapshot, topics: readonly Topic[], key = ''): string[] {
  if (node.role === null) return [];
  const { value, keys, knows, kind, syncs } = node;
  const facts: Partial<Record<Topic, string | false>> = {
    value:
      typeof value === 'string' &&
      `${key}=${value.length > MAX_VALUE_LENGTH ? `${value.slice(0, MAX_VALUE_LENGTH)}…` : value}`,
    keys: `${keys} ${keys === 1 ? 'key' : 'keys'}`,
    knows: `knows ${knows.length} ${knows.length === 1 ? 'node' : 'nodes'}`,
    configEpoch: kind === undefined && `config epoch ${node.configEpoch}`,
    currentEpoch: kind === undefined && `current epoch ${node.currentEpoch}`,
    offset: `offset ${node.offset}`,
    syncs: node.role === 'primary' && syncs !== undefined && `${syncs.full} full, ${syncs.partial} partial`,
  };
  return topics.flatMap((topic) => facts[topic] || []);
}

/** Returns the lines below a node's name. */
export function linesOf({ isSmall }: Layout, node: NodeSnapshot, facts: readonly string[]): string[] {
  if (!isSmall) return [roleOf(node), ...facts];
  const short = facts.slice(0, 1).map((fact) => fact.replace(/^\w+ epoch/, 'epoch').replace(/ nodes?$/, ''));
  return [roleOf(node).replace(/ of .*/, ''), ...short];
}

/** The factors are the font sizes, line heights and borders of `.node` in stage.css. */
export function nodeBox(layout: Layout, name: string, lines: readonly string[], measure: MeasureText): Box {
  const { unit, card, isSmall } = layout;
  const { fontSize } = layout;
  const widths = [measure(name, unit * (isSmall ? 1 : 1.3)), ...lines.slice(1).map((line) => measure(line, fontSize))];
  const width = Math.max(2 * card.x, ...widths.map((one) => one + unit * (isSmall ? 0.7 : 1.1)));
  const height = Math.max(2 * card.y, unit * (isSmall ? 1.6 : 2.35) + lines.length * fontSize * 1.15);
  return boxAt(layout.nodes.get(name)!, width, height);
}
