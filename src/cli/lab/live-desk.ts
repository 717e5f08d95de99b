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
import { UserError } from '../../tools/trouble.js';
import type { Watch } from '../../tools/watch/watch.js';
import { readDeed } from '../../sim/playback/link.js';
import type { Question } from '../../sim/playback/terms.js';
import { type Annex, refuse } from './page-server.js';

const LONGEST_ORDER = 100_000;
const JSON_TYPE = 'application/json';

export class LiveDesk implements Annex {
  readonly path = 'live';
  readonly key = randomBytes(24).toString('hex');

  constructor(private readonly watch: Watch) {}

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '', headers } = request;
    const given = Buffer.from(new URLSearchParams(url.split('?')[1]).get('key') ?? '');
    const key = Buffer.from(this.key);
    if (given.length !== key.length || !timingSafeEqual(given, key))
      return refuse(response, 403, 'Missing or invalid access key. Open the full URL printed in the terminal.');
    if (method === 'GET') return this.stream(response);
    if (method !== 'POST') return refuse(response, 405, 'Only GET and POST are allowed.');
    // Browsers send Origin with every POST. PageServer has already rejected foreign origins.
    if (headers.origin === undefined || headers['content-type'] !== JSON_TYPE)
      return refuse(response, 403, 'Only the lab page may send POST requests.');
    const order = await read(request);
    if (order === null) return refuse(response, 400, 'Invalid request body.');
    response.writeHead(200, { 'Content-Type': JSON_TYPE });
    response.end(JSON.stringify(await this.perform(order)));
  }

  private stream(response: ServerResponse): void {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    const stop = this.watch.listen((view) => response.write(`data: ${JSON.stringify(view)}\n\n`));
    response.on('close', stop);
  }

  private async perform(order: Order): Promise<{ answer: unknown } | { problem: string }> {
    try {
      if ('question' in order) return { answer: await this.watch.ask(order.question) };
      const deed = readDeed(order.deed);
      if ('wrong' in deed) return { problem: deed.wrong };
      await this.watch.act(deed);
      return { answer: null };
    } catch (error) {
      if (error instanceof UserError) return { problem: error.message };
      throw error;
    }
  }
}

type Order = { readonly deed: string } | { readonly question: Question };

async function read(request: IncomingMessage): Promise<Order | null> {
  let text = '';
  try {
    for await (const chunk of request) {
      text += String(chunk);
      if (text.length > LONGEST_ORDER) return null;
    }
    return orderOf(JSON.parse(text));
  } catch {
    return null; // invalid JSON, or the request was aborted
  }
}

function orderOf(order: unknown): Order | null {
  if (!isObject(order)) return null;
  const { deed, question } = order;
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
