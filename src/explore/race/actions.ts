/** Turns the requests of a file into the setup, the actions and the state of a search. */
import type { ExplorePairsOptions } from '../../embed/public.js';
import { UserError } from '../../system/user-error.js';
import { pause, within } from '../../system/wait.js';
import { UsageError } from '../../terminal/subcommand.js';
import { type Application, failure } from './application.js';
import { HttpClient } from './http-client.js';
import { type HttpFile, isSetup, type Request } from './http-file.js';
import type { Scope } from './scope.js';
import { showReply, WORDING } from './output.js';
import { StoreStop } from './store-guard.js';
import { listNames } from '../report.js';
import { isRemoval } from '../pairs/winners.js';
import { parseBody, without } from '../pairs/pattern.js';
import type { Response } from './response.js';

const FIRST_ERROR_STATUS = 400;
const FIRST_REDIRECT_STATUS = 300;
const LOGIN_PAGE = /(log|sign)[-_]?in\b/i;
/** A connection usually breaks because the application is crashing, and its output then says more. */
const CRASH_MS = 500;
/** The time for the application's log to arrive after its response. */
const OUTPUT_MS = 100;

export class Actions {
  /** The response with the lowest status that each request has had. */
  private readonly best = new Map<Request, Response>();
  private deliver = (client: HttpClient, request: Request): Promise<Response> => client.send(request);

  constructor(
    private readonly file: HttpFile,
    private readonly application: Application,
    private readonly ignored: readonly string[],
    private readonly scope: Scope,
  ) {}

  get options(): ExplorePairsOptions<HttpClient> {
    const raced = this.file.requests.filter((each) => !isSetup(each));
    return {
      setup: () => this.setUp(),
      actions: Object.fromEntries(raced.map((each) => [each.name, (client: HttpClient) => this.reply(client, each)])),
      state: async (client) => {
        const answers = new Map<string, unknown>();
        for (const each of raced) if (each.method === 'GET') answers.set(each.name, await this.reply(client, each));
        return Object.fromEntries(answers);
      },
    };
  }

  get neverSucceeded(): Map<string, string> {
    const failed = [...this.best].filter(([request, response]) => hasFailed(request, response));
    return new Map(failed.map(([{ name, place }, it]) => [name, `${name} (${place}) never succeeded: ${show(it)}`]));
  }

  get notes(): string[] {
    const setup = this.file.requests.filter(isSetup).map(({ name }) => name);
    const redirected = [...this.best]
      .filter(([request, it]) => !isSetup(request) && it.status >= FIRST_REDIRECT_STATUS && !hasFailed(request, it))
      .map(([{ name }, it]) => `${name} (${show({ ...it, text: '' })})`);
    return [
      setup.length > 0 && `The setup requests were not raced: ${setup.join(', ')}.`,
      redirected.length > 0 && `Redirects were not followed: ${listNames(redirected)}.`,
    ].filter((each) => typeof each === 'string');
  }

  describe(name: string): string {
    const { method, url } = this.file.requests.find((each) => each.name === name)!;
    return `${method} ${url}`;
  }

  /** Sends each request at least three times, as the first serial orders do, to look for short connections. */
  async rehearse(only: string | null, timeoutMs: number, resetRedis: () => Promise<unknown>): Promise<void> {
    const { file, application, scope } = this;
    const checks = new Map(file.requests.map((each) => [each, application.guard.shortConnections()]));
    this.deliver = (client, request) =>
      checks.get(request)!.follow(async () => {
        const response = await within(timeoutMs, client.send(request));
        return response ?? scope.run(() => Promise.reject(new UserError(`${request.name} got no response`)));
      });
    const raced = file.requests.filter((each) => !isSetup(each));
    const gets = raced.filter(({ method }) => method === 'GET');
    const chosen = raced.filter(
      ({ name }) => only === null || only.startsWith(`${name}+`) || only.includes(`+${name}:`),
    );
    for (const order of [...chosen.flatMap((each) => [[each, each], [each]]), []]) {
      await scope.run(resetRedis);
      const client = await this.setUp();
      for (const each of [...order, ...gets]) await this.send(client, each).catch(() => {});
    }
  }

  private async setUp(): Promise<HttpClient> {
    await this.application.reset();
    const client = new HttpClient(this.file, this.application.origin);
    for (const request of this.file.requests.filter(isSetup))
      await this.scope.run(async () => {
        const advice = this.best.has(request)
          ? `\nIt succeeded at first, so state outside the stores has outlived a run. ${WORDING.ifUnstable}`
          : '';
        const problem = await this.send(client, request).then(
          (it) => it.status >= FIRST_ERROR_STATUS && `${request.name} got ${show(it)}${advice}`,
          ({ message }) => message,
        );
        if (!problem) return;
        await pause(OUTPUT_MS);
        throw failure(`${request.place}: the setup request ${problem}`, this.application.program!);
      });
    return client;
  }

  private async reply(client: HttpClient, request: Request): Promise<unknown> {
    const { status, headers, text } = await this.send(client, request);
    const { location } = headers;
    return { status, ...(location && { location }), body: without(this.ignored, parseBody(text)) };
  }

  private async send(client: HttpClient, request: Request): Promise<Response> {
    const { best, scope } = this;
    await scope.run(() => this.application.beforeRequest(request.name));
    try {
      const response = await this.deliver(client, request);
      if (response.status < (best.get(request)?.status ?? Infinity)) best.set(request, response);
      return response;
    } catch (error) {
      if (error instanceof UsageError || error instanceof StoreStop) scope.stop(error);
      await scope.run(() => pause(CRASH_MS));
      throw new UserError(`${request.name} got no response: ${Object(error).code}`);
    }
  }
}

/** A redirect may be the answer to a form or a short link, unless it only corrects the URL or asks for a login. */
function hasFailed(request: Request, { status, headers: { location = '' }, path }: Response): boolean {
  if (status < FIRST_REDIRECT_STATUS || status >= FIRST_ERROR_STATUS) return status >= FIRST_ERROR_STATUS;
  const target = location.replace(/^\w+:\/\/[^/]*|[?#].*/g, '');
  if (target === `${path}/` || `${target}/` === path || (target === path && location.startsWith('https:'))) return true;
  return !isSetup(request) && LOGIN_PAGE.test(target) && !isRemoval(request.url);
}

function show({ status, headers, text }: Response): string {
  return showReply({ status, location: headers.location, body: text });
}
