/**
 * `node bench/cli/lab.mjs [BROWSER]` measures the lab's size, time to first render, frame rate and memory in headless
 * Chromium on Linux, with nine nodes and three clients in a small laptop window. It serves the output of `npm run
 * build:lab` from a subdirectory of a static web server.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { chromium } from 'playwright-core';
import { fixed, median, sum } from '../numbers.mjs';

const DIR = join(import.meta.dirname, '..', '..', 'dist', 'lab');
const TYPES = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.wasm': 'application/wasm',
  '.json': 'application/json',
};
const NINE = 'v1/seed=1/primaries=3/replicasEach=2/clients=3';
const VISITS = 5;
const PLAY_MS = 10_000;

const names = readdirSync(DIR, { recursive: true }).filter((name) => extname(name) in TYPES);
const files = new Map(names.map((name) => [`/class/${name}`, gzipSync(readFileSync(join(DIR, name)))]));
const server = createServer(({ url }, response) => {
  if (!files.has(url)) return response.writeHead(404).end();
  response.writeHead(200, { 'Content-Type': TYPES[extname(url)], 'Content-Encoding': 'gzip' }).end(files.get(url));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const browser = await chromium.launch({
  executablePath: process.argv[2] ?? '/usr/bin/chromium',
  args: ['--no-sandbox'],
});

/** Opens the page with an empty cache. */
async function visit() {
  const page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  page.setDefaultTimeout(600_000);
  await page.goto(`http://127.0.0.1:${server.address().port}/class/index.html#${NINE}`, { waitUntil: 'commit' });
  const shown = await page.waitForFunction(() => document.querySelector('.node') && performance.now());
  return { page, firstMs: await shown.jsonValue() };
}

async function reportFirstRender() {
  const times = [];
  while (times.length < VISITS) {
    const { page, firstMs } = await visit();
    times.push(firstMs);
    await page.close();
  }
  console.log(`first render: ${fixed(median(times) / 1000)} s, the median of ${VISITS} page loads`);
}

/** Runs in the page. Measures the frame rate and the playback speed. */
async function watchFrames(forMs) {
  const frame = () => new Promise(requestAnimationFrame);
  const moment = () => document.querySelector('.line input').valueAsNumber;
  const [times, from] = [[await frame()], moment()];
  while (times.at(-1) - times[0] < forMs) times.push(await frame());
  const realMs = times.at(-1) - times[0];
  return { frames: times.length - 1, rate: ((times.length - 1) * 1000) / realMs, pace: (moment() - from) / realMs };
}

async function processes() {
  const session = await browser.newBrowserCDPSession();
  return (await session.send('SystemInfo.getProcessInfo')).processInfo;
}

/** The CPU time of the whole browser. It depends less on the machine's other work than the frame rate does. */
async function cpuSeconds() {
  return sum((await processes()).map(({ cpuTime }) => cpuTime));
}

async function reportFrames(page, keys) {
  for (const key of keys) await page.keyboard.press(key);
  const before = await cpuSeconds();
  const { frames, rate, pace } = await page.evaluate(watchFrames, PLAY_MS);
  const cpuMs = (((await cpuSeconds()) - before) * 1000) / frames;
  console.log(
    `${await page.getByLabel('Speed').innerText()}: ${fixed(rate, 1)} frames a second, ${fixed(cpuMs, 1)} ms of CPU a frame, speed reached ${fixed(pace)}`,
  );
}

/** The largest renderer process is the tab with its worker. Shared file mappings are not counted. */
async function reportMemory(when) {
  const sizes = (await processes())
    .filter(({ type }) => type === 'renderer')
    .map(({ id }) => Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))[1]));
  console.log(`memory ${when}: ${Math.round(Math.max(...sizes) / 1024)} MB`);
}

try {
  console.log(`Chromium ${browser.version()}`);
  console.log(
    `size: ${Math.round(sum([...files.values()].map(({ length }) => length)) / 1024)} KB gzipped, with the files that load on demand`,
  );
  const brotli = names.map((name) => brotliCompressSync(readFileSync(join(DIR, name))).length);
  console.log(`size: ${Math.round(sum(brotli) / 1024)} KB with Brotli`);
  await reportFirstRender();
  const { page } = await visit();
  await reportMemory('at the first render');
  for (const keys of [' ', '+++', '+++']) await reportFrames(page, keys);
  await page
    .getByRole('timer')
    .getByText(/^\d\d:/)
    .waitFor();
  await reportMemory('after ten simulated minutes');
  await reportFrames(page, '---');
} finally {
  await browser.close();
  server.close();
}
