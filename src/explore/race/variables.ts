/** Replaces the `{{variables}}` of a `.http` file. */
import { randomInt, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError } from '../../terminal/subcommand.js';
import { errorAt, type HttpFile, isSetup, type Request, readText } from './http-file.js';
import { parseBody } from '../pairs/pattern.js';
import { type Response, selectorOf } from './response.js';
import { readEnvFile } from './settings.js';

const REFERENCE = /^([^.]+)\.response\.((?:body|headers|cookies)\..+)$/;
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5 };

export class Variables {
  /** Without `responses`, a reference to a response is only checked. */
  constructor(
    private readonly file: HttpFile,
    private readonly request: Request,
    private readonly responses: ReadonlyMap<Request, Response> | null,
  ) {}

  expand(text: string, parents: readonly string[] = []): string {
    return text.replace(/\{\{(%?)([^{}]+)\}\}/g, (_, encodes: string, name: string) => {
      const value = this.lookUp(name.trim(), parents);
      return encodes ? encodeURIComponent(value) : value;
    });
  }

  private lookUp(name: string, parents: readonly string[]): string {
    const { requests, variables } = this.file;
    if (parents.includes(name)) this.fail(name, 'refers to itself');
    if (name.startsWith('$')) return this.dynamic(name) ?? this.fail(name, 'is not set');
    const [, source, part] = REFERENCE.exec(name) ?? [];
    const isTagged = ({ tags }: Request): boolean => tags.get('name') === source;
    const isTitled = (each: Request): boolean => each.title === source || each.name === source;
    const isSource = requests.some(isTagged) ? isTagged : isTitled;
    const provides = (each: Request): boolean => (source === undefined ? each.captures.has(name) : isSource(each));
    const earlier = isSetup(this.request) ? requests.slice(0, requests.indexOf(this.request)) : requests;
    const provider = earlier.filter(isSetup).findLast(provides);
    if (provider !== undefined) return this.extract(name, provider, part ?? provider.captures.get(name)!);
    if (variables.has(name)) return this.expand(variables.get(name)!, [...parents, name]);
    const other = requests.find(provides);
    if (other !== undefined) this.fail(name, `needs ${other.name} to run first. Put it earlier, with "# @setup"`);
    if (name.includes('.request.')) this.fail(name, 'is not supported. Use a variable in both requests');
    return this.fail(name, source ? `needs a request with "# @name ${source}"` : 'is not defined. Use --var or --env');
  }

  private extract(name: string, provider: Request, part: string): string {
    const select = selectorOf(part);
    if (select === null) this.fail(name, "is not supported. Use a path such as $.a[0].id or //input[@name='a']/@value");
    if (this.responses === null) return '0';
    const value = select(this.responses.get(provider)!);
    if (value === undefined) this.fail(name, `is missing from the response to ${provider.name}`);
    return typeof value === 'string' ? value : JSON.stringify(value);
  }

  private dynamic(name: string): string | undefined {
    const [kind, ...args] = name.replace(/^\$env\./, '$processEnv ').match(/[^\s(),]+/g)!;
    const unsupported = (): never => this.fail(name, 'is not supported');
    const date = ([count = '0', unit = 's']: readonly string[]): Date => {
      const offsetMs = Number(count) * Number(UNIT_MS[unit]);
      return Number.isNaN(offsetMs) ? unsupported() : new Date(Date.now() + offsetMs);
    };
    switch (kind) {
      case '$guid':
      case '$uuid':
      case '$random.uuid':
        return randomUUID();
      case '$randomInt':
      case '$random.integer': {
        const [min = 0, max = 1000] = args.map(Number);
        return args.every((each) => /^-?\d{1,14}$/.test(each)) && min < max ? `${randomInt(min, max)}` : unsupported();
      }
      case '$timestamp':
        return String(Math.floor(date(args).getTime() / 1000));
      case '$isoTimestamp':
        return date(args).toISOString();
      case '$datetime':
        if (args[0] === 'rfc1123') return date(args.slice(1)).toUTCString();
        return args[0] === 'iso8601' ? date(args.slice(1)).toISOString() : unsupported();
      case '$processEnv':
        return process.env[String(args)];
      case '$dotenv':
        return readEnvFile(join(dirname(this.file.path), '.env'))[String(args)];
      default:
        return unsupported();
    }
  }

  private fail(name: string, problem: string): never {
    throw errorAt(this.request, `{{${name}}} ${problem}`);
  }
}

/** Adds the variables of a JetBrains environment. Those of the file take precedence. */
export function addEnvironment({ path, variables }: HttpFile, name: string): void {
  const paths = ['http-client.private.env.json', 'http-client.env.json'].map((each) => join(dirname(path), each));
  const files = paths.filter(existsSync).map((each) => {
    const content = parseBody(readText(each));
    if (typeof content !== 'object') throw new UsageError(`${each} is not a JSON object`);
    return Object(content);
  });
  if (!files.some((each) => name in each)) throw new UsageError(`found no environment "${name}" in ${paths[1]}`);
  for (const section of [name, '$shared'])
    for (const [key, value] of files.flatMap((each) => Object.entries(each[section] ?? {})))
      if (!variables.has(key) && typeof value !== 'object') variables.set(key, String(value));
}
