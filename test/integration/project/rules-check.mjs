/** Checks that rules.mjs, the manual and the seeded mistakes agree. The suites of mistakes then prove each row. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/programs.mjs';
import * as basic from './mistakes.mjs';
import * as ownCluster from './own-cluster-mistakes.mjs';
import * as partition from './partition-mistakes.mjs';
import { RULES } from './rules.mjs';
import { editsOf } from './seed.mjs';

const MISTAKES = [basic, ownCluster, partition].flatMap(Object.values).flatMap(Object.entries);
/** A list item, or a row of a table below its heading. */
const ITEM = /^(?:-|\d\.) .*(?:\n +.*)*|(?<=^\|.*\n)\| .*/gm;

const read = (...path) => readFileSync(join(PROJECT, ...path), 'utf8');
const oneLine = (text) => text.replace(/\s+/g, ' ');

export async function checkRules(checks) {
  const project = read('docs/learn/PROJECT.md');
  const [course] = project.split('## Limits');
  const [, limits] = read('docs/learn/ANSWERS.md').split("## What the project's grader does not check");
  const formats = read('docs/learn/PROJECT-FORMATS.md');
  const quotes = RULES.map(([quote]) => quote);
  const entries = RULES.flatMap(([, ...rest]) => rest);

  await checks.check('each rule and each limit is a quotation from the manual', () => {
    const pages = oneLine(project + formats);
    const unknown = quotes.filter((quote) => !pages.includes(quote));
    const unnamed = entries.filter(({ limit }) => limit && !oneLine(limits).includes(limit));
    expectSame([...unknown, ...unnamed], [], 'not in the manual');
  });
  await checks.check('each list item and table row of the course has a rule', () => {
    // The tables of the formats are layouts, which have one rule each.
    const items = [...course.match(ITEM), ...formats.match(ITEM).filter((item) => !item.startsWith('|'))].map(oneLine);
    const missed = items.filter((item) => !quotes.some((quote) => item.includes(quote)));
    expectSame(missed, [], 'without a row in rules.mjs');
    return `${items.length} items`;
  });
  await checks.check('each rule has a mistake or a limit, and each mistake has a rule', () => {
    for (const [quote, ...rest] of RULES) expect(rest.length > 0, `"${quote}" has neither`);
    const [named, seeded] = [entries.filter(({ limit }) => !limit), MISTAKES.map(([name]) => name)];
    const unknown = named.filter((name) => !seeded.includes(name));
    const unused = seeded.filter((name) => !named.includes(name));
    expectSame({ unknown, unused }, { unknown: [], unused: [] }, 'the mistakes');
    return `${RULES.length} rules, ${seeded.length} mistakes`;
  });
  await checks.check('each mistake fits the reference solution', () => {
    for (const [name, mistake] of MISTAKES)
      for (const [file, from] of editsOf(mistake))
        expect(read('project/solution', `${file}.mjs`).split(from).length === 2, `${name}: no single "${from}"`);
  });
}
