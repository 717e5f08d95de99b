/** Reads the parts of a response that later requests refer to. */
import type { IncomingHttpHeaders } from 'node:http';
import { unescape as decode } from 'node:querystring';
import { parseBody } from '../pairs/pattern.js';

export interface Response {
  /** The path of the request. */
  readonly path: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

const PATH_STEP = /\.([^.[\]*/()]+)|\.?\[(?:(\d+)|["']([^"']*)["'])\]/g;
/** The one form of XPath that a CSRF token needs: `//input[@name='csrf']/@value`. */
const XPATH = /^\/\/(\w+)\[@([\w-]+)=["']([^"']*)["']\]\/@([\w-]+)$/;
const ATTRIBUTE = /([\w:-]+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))/g;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** `part` is a text such as `body.$.id`. Returns null if its syntax is not supported. */
export function selectorOf(part: string): ((response: Response) => unknown) | null {
  const [, kind, name = ''] = /^(\w+)\.(.*)/.exec(part)!;
  if (kind === 'headers') return ({ headers }) => headers[name.toLowerCase()]?.toString();
  if (kind === 'cookies') return ({ headers }) => cookieOf(headers, name);
  const [, tag, key = '', wanted, attribute = ''] = XPATH.exec(name) ?? [];
  if (tag !== undefined) return ({ text }) => elementsOf(text, tag).find((each) => each[key] === wanted)?.[attribute];
  const path = part.replace(/^body(\.\$|\.\*$)?/, '');
  if (path.replace(PATH_STEP, '') !== '') return null;
  const steps = [...path.matchAll(PATH_STEP)].map(([, field, index, quoted]) => (field ?? index ?? quoted)!);
  return ({ text }) => (path === '' ? text : steps.reduce((value, step) => Object(value)[step], parseBody(text)));
}

/** Decodes the value, as a page's script does before it copies a token to a header. */
function cookieOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const cookie = headers['set-cookie']?.findLast((each) => each.startsWith(`${name}=`));
  return cookie && decode(cookie.slice(name.length + 1).split(';')[0]!);
}

function elementsOf(html: string, tag: string): Record<string, string>[] {
  return [...html.matchAll(new RegExp(`<${tag}\\s[^>]*`, 'gi'))].map(([element]) =>
    Object.fromEntries(
      [...element.matchAll(ATTRIBUTE)].map(([, name, ...value]) => [name, decodeHtml(value.join(''))]),
    ),
  );
}

function decodeHtml(text: string): string {
  return text.replace(/&(?:#(\d{1,6}|x[\da-f]{1,5})|(amp|lt|gt|quot|apos));/gi, (_, code, name) =>
    code ? String.fromCodePoint(Number(`0${code}`)) : ENTITIES[name.toLowerCase()]!,
  );
}
