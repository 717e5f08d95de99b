/** Reads and writes function libraries, which every primary of a cluster must have. */
import { readLibrary } from '../persistence/functions/library.js';
import { ReplyError } from '../resp/reply-parser.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { errorOf, isTransient, withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { type Job, refusalOfAny } from './job.js';
import { isRedis6 } from '../client/server-format.js';

/** The code of each library, by name. */
export type Libraries = Map<string, Buffer>;

export function librariesOf(codes: readonly Buffer[]): Libraries {
  return new Map(
    codes.map((code) => {
      const read = readLibrary(code);
      return [read.ok ? read.library.name : (code.toString('latin1').split('\n')[0] ?? ''), code];
    }),
  );
}

export const NO_LIBRARIES = 'The source refuses FUNCTION LIST, so function libraries are not copied.';

/** Returns the error if the node refuses FUNCTION, as managed services may. */
async function librariesOn(link: Connection): Promise<Libraries | ReplyError> {
  const reply = await link.ask('FUNCTION', 'LIST', 'WITHCODE');
  if (reply instanceof ReplyError && isTransient(reply)) throw errorOf(`${link.name} refused FUNCTION LIST`, reply);
  if (reply instanceof ReplyError) return reply;
  const listed = arrayOf(reply).map((library) => arrayOf(library));
  return librariesOf(
    listed.map((fields) => fields[fields.findIndex((field) => String(field) === 'library_code') + 1] as Buffer),
  );
}

/** Returns the libraries of each primary, or null if one of them refuses to list them. */
export async function readLibraries(deployment: Deployment): Promise<Libraries[] | null> {
  const all = isRedis6(deployment.format) ? [new Map()] : await deployment.onPrimaries(librariesOn);
  return all.every((libraries) => libraries instanceof Map) ? all : null;
}

export function unionOf(all: readonly Libraries[]): Libraries {
  return new Map(all.flatMap((libraries) => [...libraries]));
}

/** Loads libraries on every primary. The libraries named in `obsolete` are deleted. */
export async function writeLibraries(
  target: Deployment,
  libraries: Libraries,
  job: Job,
  obsolete: readonly string[] = [],
): Promise<void> {
  const { report, existing } = job;
  const refused = new Map<string, string>();
  const denial = refusalOfAny(job, ['FUNCTION LOAD']);
  if (isRedis6(target.format))
    for (const name of libraries.keys()) refused.set(name, `${target.format.name} has no functions`);
  else if (libraries.size + obsolete.length > 0)
    await target.onPrimaries(async (link) => {
      const present = await librariesOn(link);
      if (present instanceof ReplyError) {
        for (const name of libraries.keys()) refused.set(name, withoutArguments(present));
        return;
      }
      for (const name of obsolete) if (present.has(name)) await link.call('FUNCTION', 'DELETE', name);
      for (const [name, code] of libraries) {
        if (present.get(name)?.equals(code) || (present.has(name) && existing === 'skip')) continue;
        if (present.has(name) && existing === 'error') refused.set(name, 'the target has another one with this name');
        else if (denial !== null) refused.set(name, denial);
        else if (!job.isDryRun) {
          const reply = await link.ask('FUNCTION', 'LOAD', 'REPLACE', code);
          if (reply instanceof ReplyError && isTransient(reply)) throw errorOf(`${link.name} refused a library`, reply);
          if (reply instanceof ReplyError) refused.set(name, reply.text);
        }
      }
    });
  report.libraries = libraries.size - refused.size;
  for (const [name, why] of refused)
    report.problem({ database: 0, key: null, reason: `function library ${name}: ${why}` });
}
