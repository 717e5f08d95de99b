/** Checks that the manual shows the files of `examples/`, and that CI runs them with the versions that they name. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { PAGES, renderIncludes } from '../../scripts/include-examples.mjs';

const ROOT = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, ROOT), 'utf8');
const lines = (path) => read(path).trim().split('\n');

const EXAMPLES = readdirSync(new URL('examples', ROOT)).filter((name) => !name.includes('.'));

test('included code equals its file (update it with `node scripts/include-examples.mjs`)', () => {
  for (const path of PAGES) expect(read(path), path).toBe(renderIncludes(read(path)));
});

test('a region without an end is an error, and does not swallow the text before the next one', () => {
  const start = '<!-- include LICENSE -->';
  expect(() => renderIncludes(`${start}\ntext\n${start}\n<!-- /include -->`)).toThrow('Unpaired marker');
});

describe.each(EXAMPLES)('examples/%s', (name) => {
  test('has a recipe and a check', () => {
    expect(read('docs/testing/RECIPES.md') + read('docs/testing/DEVELOPMENT.md')).toMatch(
      new RegExp(`\`examples/${name}[/\`]`),
    );
    expect(read('test/integration/examples/run.mjs')).toMatch(new RegExp(`\n  ${name}: |'${name}': `));
  });

  test('depends only on the versions that CI installs, and not on sextet from a registry', () => {
    if (existsSync(new URL(`examples/${name}/requirements.txt`, ROOT))) {
      const required = lines(`examples/${name}/requirements.txt`);
      const pinned = name === 'fastapi' ? 'pytest/recipes.txt' : 'packages/requirements.txt';
      expect(lines(`test/integration/${pinned}`)).toEqual(expect.arrayContaining(required));
    } else {
      const { dependencies, devDependencies } = JSON.parse(read(`examples/${name}/package.json`));
      const folder = ['search', 'nextjs'].includes(name) ? `examples/${name}` : 'runners';
      const pinned = JSON.parse(read(`test/integration/${folder}/package-lock.json`)).packages[''].dependencies;
      expect(pinned).toMatchObject({ ...dependencies, ...devDependencies });
      expect(pinned).not.toHaveProperty('sextet');
    }
  });
});
