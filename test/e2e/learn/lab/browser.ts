/**
 * Runs the lab in a real browser, served as by `sextet lab`. It collects console messages, page errors and requests to
 * other origins, any of which fails a test.
 */
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { PageServer } from '../../../../src/learn/lab-server/page-server.js';

const ROOT = join(import.meta.dirname, '..', '..', '..', '..');
const PROGRAMS = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'];

/** Browser tests run only on request (`npm run test:long -- browser`), and then a missing browser is an error. */
const isRequested = Boolean(process.env.SEXTET_BROWSER);
export const browserPath = isRequested ? PROGRAMS.find((path) => existsSync(path)) : undefined;
if (isRequested && browserPath === undefined) throw new Error(`No browser found. Looked for ${PROGRAMS.join(', ')}.`);

/** A guard against hangs, not a performance limit. */
const TIMEOUT_MS = 120_000;

/** Chromium gives text that replaces a selection an inline style, and the policy refuses it. No script is involved. */
const isTypingStyle = (message): boolean =>
  message.text().startsWith('Applying inline style') && !message.location().url.endsWith('.js');

export class LabBrowser {
  readonly errors: string[] = [];

  private constructor(
    private readonly server: PageServer,
    private readonly browser: Browser,
    readonly address: string,
    readonly dir: string,
  ) {}

  static async start(): Promise<LabBrowser> {
    // Another build in this checkout empties dist/lab for a moment, and a page that misses a file never starts its run.
    const dir = mkdtempSync(join(tmpdir(), 'sextet-lab-'));
    cpSync(join(ROOT, 'dist', 'lab'), dir, { recursive: true });
    const server = new PageServer(dir, null);
    const address = await server.listen(0);
    const browser = await chromium.launch({ executablePath: browserPath ?? '', args: ['--no-sandbox'] });
    return new LabBrowser(server, browser, address, dir);
  }

  /** Opens the page in a new browser context and waits until the nodes are visible. */
  async open(address = this.address, options: BrowserContextOptions = {}): Promise<Page> {
    const context = await this.browser.newContext(options);
    context.setDefaultTimeout(TIMEOUT_MS);
    const page = await context.newPage();
    page.on('console', (message) => {
      if (!isTypingStyle(message)) this.errors.push(`${message.type()}: ${message.text()}`);
    });
    page.on('pageerror', (error) => this.errors.push(String(error)));
    page.on('response', (response) => {
      if (!response.ok()) this.errors.push(`status ${response.status()} for ${response.url()}`);
    });
    page.on('request', (request) => {
      if (!request.url().startsWith(new URL('.', address).href))
        this.errors.push(`unexpected request to ${request.url()}`);
    });
    await page.goto(address);
    await page
      .getByRole('button', { name: /^Node / })
      .first()
      .waitFor();
    return page;
  }

  async closePages(): Promise<void> {
    for (const context of this.browser.contexts()) await context.close();
  }

  async stop(): Promise<void> {
    await this.browser.close();
    this.server.close();
    rmSync(this.dir, { recursive: true });
  }
}
