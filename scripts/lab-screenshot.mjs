/**
 * Generates the README's screenshots: docs/lab.png of an election, and docs/exercise.png of a wrong answer's replay.
 *
 *   npm run build && npm run build:lab && node scripts/lab-screenshot.mjs [path of Chromium]
 *
 * The lab is deterministic, so the link below always shows the same instant.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { chromium } from 'playwright-core';

const ROOT = join(import.meta.dirname, '..');
const LINK = 'v1/seed=1/primaries=3/replicasEach=1/clients=2/slotSplit=redis-cli/lesson=election/atMs=5010';
const WRONG_ANSWER = 'const hasFailed = ({ reports, primaries }) => reports >= primaries / 2;';

async function readUrl(stdout) {
  for await (const line of createInterface({ input: stdout })) {
    const [url] = /http:\/\/\S+/.exec(line) ?? [];
    if (url !== undefined) return url;
  }
  throw new Error('sextet lab exited without printing its URL.');
}

async function takeScreenshots(url) {
  const executablePath = process.argv[2] ?? '/usr/bin/chromium';
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
  try {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    page.setDefaultTimeout(120_000);
    await page.goto(url);
    await page.locator('.node').first().waitFor();
    await page.getByText('of 2 votes').waitFor();
    await page.screenshot({ path: join(ROOT, 'docs', 'lab.png') });

    await page.setViewportSize({ width: 1280, height: 760 });
    await page.goto(new URL('#exercise=failure', url).href);
    await page.getByRole('textbox', { name: 'Your code' }).fill(WRONG_ANSWER);
    for (const name of ['Run', 'Play the run', 'Go to the harm'])
      await page.getByRole('button', { name, exact: true }).click();
    await page.waitForURL(/answers=.*atMs=[1-9]/);
    await page.screenshot({ path: join(ROOT, 'docs', 'exercise.png') });
  } finally {
    await browser.close();
  }
}

const lab = spawn(process.execPath, [join(ROOT, 'bin', 'sextet.js'), 'lab', '--no-open', LINK], {
  env: { ...process.env, NO_COLOR: '1' },
  stdio: ['ignore', 'pipe', 'inherit'],
});
try {
  await takeScreenshots(await readUrl(lab.stdout));
  console.log('Wrote docs/lab.png and docs/exercise.png');
} finally {
  lab.kill();
}
