/** Turns the requests of a file into the setup, the actions and the state of a search. */
import type { ExplorePairsOptions } from '../../embed/public.js';
import { UserError } from '../../tools/user-error.js';
import { pause } from '../../tools/wait.js';
import { UsageError } from '../subcommand.js';
import type { Application } from './application.js';
import { HttpClient } from './http-client.js';
import { type HttpFile, isSetup, type Request } from './http-file.js';
import type { Scope } from './scope.js';
import { without } from './tolerance.js';
import { parseBody, type Response } from './response.js';

const FIRST_ERROR_STATUS = 400;
const MAX_SHOWN_BODY = 200;
/** A connection usually breaks because the application is crashing, and its output then says more. */
const CRASH_MS = 500;

export class Actions {
  /** The response with the lowest status that each request has had. */
  private readonly best = new Map<Request, Response>();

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

  get blindSpots(): string[] {
    return [...this.best]
      .filter(([, { status }]) => status >= FIRST_ERROR_STATUS)
      .map(([{ name, place }, response]) => `${name} (${place}) never succeeded: ${show(response)}`);
  }

  isGet(name: string): boolean {
    return this.file.requests.some((each) => each.name === name && each.method === 'GET');
  }

  private async setUp(): Promise<HttpClient> {
    await this.application.reset();
    const client = new HttpClient(this.file, this.application.origin);
    for (const request of this.file.requests.filter(isSetup))
      await this.scope.run(async () => {
        const advice = this.best.has(request) ? '\nIt succeeded at first. Reset other stores with --reset.' : '';
        const response = await this.send(client, request);
        if (response.status >= FIRST_ERROR_STATUS)
          throw new UserError(`${request.place}: the setup request ${request.name} got ${show(response)}${advice}`);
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
    await scope.run(() => this.application.checkDatabase(!best.has(request)));
    try {
      const response = await client.send(request);
      if (response.status < (best.get(request)?.status ?? Infinity)) best.set(request, response);
      return response;
    } catch (error) {
      if (error instanceof UsageError) scope.stop(error);
      await scope.run(() => pause(CRASH_MS));
      throw new UserError(`${request.name} got no response: ${Object(error).code}`);
    }
  }
}

function show({ status, text }: Response): string {
  return `${status} ${text.replace(/\s+/g, ' ').slice(0, MAX_SHOWN_BODY)}`.trim();
}
