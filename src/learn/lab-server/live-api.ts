/**
 * The HTTP API through which the lab's page observes and controls a running cluster.
 *
 *   GET  live?key=…                             streams views of the cluster and the page's ID, as server-sent events
 *   POST live?key=…  {"page": …, "actions": …}  performs one action per line: `heal`, or one encoded as in a lab link
 *   POST live?key=…  {"question": …}            returns the explanation of a cluster, node or slot
 *
 * A page's ID and its consoles last as long as its stream.
 *
 * The access key is in the fragment (`#…`) of the URL printed in the terminal. Browsers do not send the fragment to any
 * server, so other pages and other users of this machine cannot learn it.
 */
import { randomBytes, randomUUID, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { UserError } from '../../system/user-error.js';
import type { PageSession, Watch } from '../live/watch.js';
import { readAction } from '../playback/link.js';
import type { LiveAction, Question } from '../playback/types.js';
import { type RouteHandler, sendError } from './page-server.js';

const MAX_BODY_LENGTH = 100_000;
const JSON_TYPE = 'application/json';

export class LiveApi implements RouteHandler {
  readonly path = 'live';
  readonly key = randomBytes(24).toString('hex');
  private readonly sessions = new Map<string, PageSession>();

  constructor(private readonly watch: Watch) {}

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '', headers } = request;
    const given = Buffer.from(new URLSearchParams(url.split('?')[1]).get('key') ?? '');
    const key = Buffer.from(this.key);
    if (given.length !== key.length || !timingSafeEqual(given, key))
      return sendError(response, 403, 'Missing or invalid access key. Open the full URL printed in the terminal.');
    if (method === 'GET') return this.stream(response);
    if (method !== 'POST') return sendError(response, 405, 'Only GET and POST are allowed.');
    // Browsers send an Origin header with every POST. PageServer has already rejected other origins, so only its
    // presence is checked here.
    if (headers.origin === undefined || headers['content-type'] !== JSON_TYPE)
      return sendError(response, 403, 'Only the lab page may send POST requests.');
    const body = await read(request);
    if (body === null) return sendError(response, 400, 'Invalid request body.');
    response.writeHead(200, { 'Content-Type': JSON_TYPE });
    response.end(JSON.stringify(await this.perform(body)));
  }

  private stream(response: ServerResponse): void {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    const page = randomUUID();
    const session = this.watch.listen((view) => response.write(`data: ${JSON.stringify({ ...view, page })}\n\n`));
    this.sessions.set(page, session);
    response.on('close', () => {
      this.sessions.delete(page);
      session.close();
    });
  }

  private async perform(body: LiveRequest): Promise<{ answer: unknown } | { problem: string }> {
    try {
      if ('question' in body) return { answer: await this.watch.ask(body.question) };
      const actions: LiveAction[] = [];
      for (const text of body.actions.split('\n')) {
        const action = text === 'heal' ? ({ kind: text } as const) : readAction(text);
        if ('wrong' in action) return { problem: action.wrong };
        actions.push(action);
      }
      const session = this.sessions.get(body.page);
      if (session === undefined) return { problem: 'Nothing was sent, because the page has lost its connection.' };
      return { answer: await session.act(actions) };
    } catch (error) {
      if (error instanceof UserError) return { problem: error.message };
      throw error;
    }
  }
}

type LiveRequest = { readonly page: string; readonly actions: string } | { readonly question: Question };

async function read(request: IncomingMessage): Promise<LiveRequest | null> {
  let text = '';
  try {
    for await (const chunk of request) {
      text += String(chunk);
      if (text.length > MAX_BODY_LENGTH) return null;
    }
    return parseRequest(JSON.parse(text));
  } catch {
    return null; // invalid JSON, or the request was aborted
  }
}

function parseRequest(body: unknown): LiveRequest | null {
  if (!isObject(body)) return null;
  const { page, actions, question } = body;
  if (typeof actions === 'string') return { page: typeof page === 'string' ? page : '', actions };
  if (!isObject(question) || typeof question.node !== 'string') return null;
  const { about, node, other, slot } = question;
  if (about === 'cluster') return { question: { about, node } };
  if (about === 'node' && typeof other === 'string') return { question: { about, node, other } };
  return about === 'slot' && typeof slot === 'number' ? { question: { about, node, slot } } : null;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
