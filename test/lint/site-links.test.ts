import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { deadLinks } from '../../site/dead-links.mjs';

test("the site's link check reports missing files, missing anchors and links that leave the base path", () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-site-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const alive = ['./', './api.html', './api.html#server', 'https://example.com/'];
  const dead = ['./gone.html', './api.html#gone', '#server', '/api.html', './lab/', '..'];
  writeFileSync(join(dir, 'api.html'), '<h2 id="server"><a href="#server">');
  writeFileSync(join(dir, 'index.html'), [...alive, ...dead].map((link) => `<a href="${link}">`).join(''));
  expect(deadLinks(dir)).toEqual(dead.map((link) => `index.html: ${link}`));
});
