/**
 * `npm run site` builds the manual and the lab into build/site, and fails on a dead link or anchor. The first run
 * installs VitePress into build/site-tools, so that the project's `npm ci` does not have to.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../scripts/fetch-packages.mjs';
import { deadLinks } from './dead-links.mjs';
import { copyPages } from './pages.mjs';
import { writeRedirects } from './redirects.mjs';
import { relocate } from './relocate.mjs';

const SITE = import.meta.dirname;
const ROOT = join(SITE, '..');
const OUT = join(ROOT, 'build', 'site');
const TOOLS = join(ROOT, 'build', 'site-tools');
/** Inside TOOLS, because the compiled pages import Vue. */
const SOURCE = join(TOOLS, 'source');

fetchPackages(TOOLS, [join(SITE, 'package.json'), join(SITE, 'package-lock.json')], NPM_CALL);
for (const dir of [SOURCE, OUT]) rmSync(dir, { recursive: true, force: true });
cpSync(join(SITE, 'theme'), join(SOURCE, '.vitepress', 'theme'), { recursive: true });
cpSync(join(SITE, 'logo.svg'), join(SOURCE, 'public', 'logo.svg'));
cpSync(join(SITE, 'index.md'), join(SOURCE, 'index.md'));
writeFileSync(join(SOURCE, '.vitepress', 'config.mjs'), "export { default } from '../../../../site/config.mjs';\n");
copyPages(SOURCE);

const vitepress = join(TOOLS, 'node_modules', 'vitepress', 'bin', 'vitepress.js');
execFileSync(process.execPath, [vitepress, 'build', SOURCE, '--outDir', OUT], { cwd: TOOLS, stdio: 'inherit' });
rmSync(join(OUT, '404.html')); // a host would serve it at any depth, where it cannot find its scripts
relocate(OUT);
writeRedirects(OUT);
cpSync(join(ROOT, 'dist', 'lab'), join(OUT, 'lab'), { recursive: true });
// The lab links back only here, because `sextet lab` serves it without the manual.
const labPage = join(OUT, 'lab', 'index.html');
writeFileSync(labPage, readFileSync(labPage, 'utf8').replace('<body>', '<body data-home="../">'));

const dead = deadLinks(OUT);
for (const link of dead) console.error(`Dead link in ${link}`);
if (dead.length > 0) process.exitCode = 1;
else console.log('The site is in build/site. Serve it with any web server, under any path.');
