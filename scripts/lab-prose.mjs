/** A build plugin that empties the texts that the lab's worker never reads, to keep its download small. */
import { parseAst } from 'vite';

/** The page has its own copy of the lessons. The worker needs only their actions, conditions and verdicts. */
const NARRATION = new Set(['summary', 'definition', 'leadIn', 'text', 'detail', 'given', 'hint']);
/** The index of `description` in `DirectiveRow`. */
const DESCRIPTION = 6;

/** For each kind of file, a function that returns the unread children of a syntax node. */
const UNREAD = [
  [
    /\/src\/sim\/lessons\/[\w-]+\.ts$/,
    ({ type, key, value }) => (type === 'Property' && NARRATION.has(key.name) ? [value] : []),
  ],
  [
    /\/src\/node\/config\/table\.ts$/,
    ({ id, init }) => (id?.name === 'DIRECTIVES' ? init.elements.map((row) => row.elements[DESCRIPTION]) : []),
  ],
];

function descendantsOf(node) {
  return typeof node === 'object' && node !== null ? [node, ...Object.values(node).flatMap(descendantsOf)] : [];
}

export const withoutProse = {
  name: 'without-prose',
  transform(code, id) {
    const [, unreadIn] = UNREAD.find(([path]) => path.test(id)) ?? [];
    if (unreadIn === undefined) return null;
    return descendantsOf(parseAst(code))
      .flatMap(unreadIn)
      .filter(({ type }) => type === 'Literal' || type === 'TemplateLiteral')
      .reduceRight((rest, { start, end }) => `${rest.slice(0, start)}''${rest.slice(end)}`, code);
  },
};
