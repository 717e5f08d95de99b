/**
 * The HTTP API through which the lab's page observes and controls a running cluster.
 *
 *   GET  live?key=…                   streams views of the cluster as server-sent events
 *   POST live?key=…  {"deed": …}      performs an action, encoded as in a lab link
 *   POST live?key=…  {"question": …}  returns the explanation of a cluster, node or slot
 *
 * The access key is in the fragment (`#…`) of the URL printed in the terminal. Browsers do not send the fragment to any
 * server, so other pages and other users of this machine cannot learn it.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { UserError } from '../../tools/user-error.js';
import type { Watch } from '../../tools/watch/watch.js';
import { readAction } from '../../sim/playback/link.js';
import type { Question } from '../../sim/playback/types.js';
import { type RouteHandler, sendError } from './page-server.js';

const MAX_BODY_LENGTH = 100_000;
const JSON_TYPE = 'application/json';

export class LiveApi implements RouteHandler {
  readonly path = 'live';
  readonly key = randomBytes(24).toString('hex');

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
    const stop = this.watch.listen((view) => response.write(`data: ${JSON.stringify(view)}\n\n`));
    response.on('close', stop);
  }

  private async perform(body: LiveRequest): Promise<{ answer: unknown } | { problem: string }> {
    try {
      if ('question' in body) return { answer: await this.watch.ask(body.question) };
      const deed = readAction(body.deed);
      if ('wrong' in deed) return { problem: deed.wrong };
      await this.watch.act(deed);
      return { answer: null };
    } catch (error) {
      if (error instanceof UserError) return { problem: error.message };
      throw error;
    }
  }
}

type LiveRequest = { readonly deed: string } | { readonly question: Question };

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
  const { deed, question } = body;
  if (typeof deed === 'string') return { deed };
  if (!isObject(question) || typeof question.node !== 'string') return null;
  const { about, node, other, slot } = question;
  if (about === 'cluster') return { question: { about, node } };
  if (about === 'node' && typeof other === 'string') return { question: { about, node, other } };
  return about === 'slot' && typeof slot === 'number' ? { question: { about, node, slot } } : null;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
