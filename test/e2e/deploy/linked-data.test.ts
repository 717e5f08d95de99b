import { lstatSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from './project.js';

test('down --delete empties a sextet-data that is a symbolic link, and keeps the link', { timeout: 120_000 }, () => {
  const project = new Project();
  const [target, link] = [join(project.path, 'disk'), join(project.path, 'sextet-data')];
  mkdirSync(target);
  symlinkSync(target, link, 'junction');
  project.write('[main]\nstandalone = true\nport = 0\n');
  project.ok('up --detach');
  project.ok('down --delete');
  expect([readdirSync(target), lstatSync(link).isSymbolicLink()]).toEqual([[], true]);
});
