/** Build plugins that empty what the lab's worker or its page never reads, to keep their downloads small. */
import { parseAst } from 'vite';

const LESSON_FILE = /\/src\/learn\/lessons\/[\w-]+\.ts$/;
/** Only the worker finds the outcome of a scene and judges an answer. */
const JUDGMENTS = new Set(['check', 'goal', 'shows']);
/** The page has its own copy of the lessons. The worker needs only their actions, conditions and verdicts. */
const NARRATION = new Set(['summary', 'definition', 'leadIn', 'text', 'detail', 'given', 'hint']);
/** The index of `description` in `DirectiveRow`. */
const DESCRIPTION = 6;

/** For each kind of file, a function that returns the unread children of a syntax node. */
const UNREAD = [
  [LESSON_FILE, ({ type, key, value }) => (type === 'Property' && NARRATION.has(key.name) ? [value] : [])],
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

export const withoutJudgments = {
  name: 'without-judgments',
  transform(code, id) {
    if (!LESSON_FILE.test(id)) return null;
    return descendantsOf(parseAst(code))
      .filter(({ type, key }) => type === 'Property' && JUDGMENTS.has(key.name))
      .reduceRight((rest, { start, end, key }) => `${rest.slice(0, start)}${key.name}: null${rest.slice(end)}`, code);
  },
};
