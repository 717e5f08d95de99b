/** What a new primary needs besides keys: the cluster's function libraries and search indexes. */
import { ReplyError } from '../../resp/reply-reader.js';
import { withoutArguments } from '../net/errors.js';
import { arrayOf } from '../net/reply-decoder.js';
import { ask, type CommandTarget, missingAfter } from './operations.js';

/** sextet and Valkey pass index definitions on by themselves, within seconds. */
const INDEX_WAIT_MS = 10_000;

/** Returns the source of each function library by its name, or null if the server refuses FUNCTION LIST. */
export async function librariesOf(node: CommandTarget): Promise<Map<string, Buffer> | null> {
  const reply = await ask(node, 'FUNCTION', 'LIST', 'WITHCODE');
  if (reply instanceof ReplyError) return null;
  const libraries = arrayOf(reply).map(arrayOf);
  return new Map(libraries.map((fields) => [String(fields[1]), fields.at(-1) as Buffer]));
}

/**
 * Functions do not move with slots. A library that the node already has is never replaced. Returns false if the source
 * does not list its libraries.
 */
export async function copyLibraries(
  from: CommandTarget,
  to: CommandTarget,
  onFailure: (text: string) => void,
): Promise<boolean> {
  const [libraries, present] = await Promise.all([librariesOf(from), librariesOf(to)]);
  for (const [name, code] of libraries ?? []) {
    if (present?.has(name)) continue;
    const reply = await ask(to, 'FUNCTION', 'LOAD', code);
    if (reply instanceof ReplyError)
      onFailure(`A function library was not copied to ${to.member.name}: ${withoutArguments(reply)}`);
  }
  return libraries !== null;
}

/** Waits until a node has the indexes of another. Returns the names of those that do not arrive. */
export async function missingIndexes(from: CommandTarget, to: CommandTarget): Promise<readonly string[]> {
  const [command] = arrayOf(await ask(from, 'COMMAND', 'INFO', 'FT._LIST'));
  if (!Array.isArray(command)) return [];
  const namesOn = async (node: CommandTarget): Promise<string[]> => arrayOf(await ask(node, 'FT._LIST')).map(String);
  return missingAfter(INDEX_WAIT_MS, to, async () => {
    const [wanted, present] = await Promise.all([namesOn(from), namesOn(to)]);
    return wanted.filter((name) => !present.includes(name));
  });
}
