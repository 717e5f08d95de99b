/**
 * Keeps the configuration sources that can be read only once: stdin, a named pipe, or a descriptor such as the
 * /dev/fd/63 of a shell's `<(…)`. `daemonize` and DEBUG RESTART parse the configuration again. Without these bytes they
 * would start a server with the defaults: on all interfaces, and with no password.
 */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';

const STANDARD_INPUT = '-';
/** These can refer to a regular file, but to another one in each process. */
const DESCRIPTOR_PATH = /^\/(dev\/(stdin$|fd\/)|proc\/)/;

export function canReadAgain(path: string): boolean {
  return !DESCRIPTOR_PATH.test(path) && statSync(path).isFile();
}

export class OneTimeInputs {
  /** The contents of each source as a byte string. */
  private readonly texts: Map<string, string>;

  constructor(serialized = '[]') {
    this.texts = new Map(JSON.parse(serialized) as [string, string][]);
  }

  serialize(): string {
    return JSON.stringify([...this.texts]);
  }

  has(path: string): boolean {
    return this.texts.has(resolve(path));
  }

  readStandardInput(): Buffer {
    return this.readOnce(STANDARD_INPUT, 0);
  }

  readFile(path: string): Buffer {
    const name = resolve(path);
    return !this.texts.has(name) && canReadAgain(path) ? readFileSync(path) : this.readOnce(name, path);
  }

  private readOnce(name: string, source: string | number): Buffer {
    const text = this.texts.get(name) ?? readFileSync(source, 'latin1');
    this.texts.set(name, text);
    return Buffer.from(text, 'latin1');
  }
}
