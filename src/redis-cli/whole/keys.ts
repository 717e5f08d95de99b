/** Runs the commands on keys: on the owner of one slot, in parts on several, or as a walk over all primaries. */
import { resolveClusterPeer, resolveUnknownHost } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';
import { checksumOf } from '../../proxy/backend/cluster-map.js';
import { decodeCursor, encodeCursor } from '../../proxy/commands/scan.js';
import { planSetOperation } from '../../proxy/commands/set-operations.js';
import { arityError, array, bulk, decode, fieldsOf, nil } from '../../proxy/frames.js';
import type { Catalog, CommandSpec } from '../../proxy/routing/catalog.js';
import { combineParts, pickRandomKey, splitBySlot } from '../../proxy/routing/combine.js';
import { profileOf } from '../../proxy/routing/profile.js';
import { MAX_REDIRECTS } from '../session/client-session.js';
import { type Args, ConnectError } from '../session/reply-stream.js';
import { decodeReply, encodeReply, errorReply, errorTextOf, type TypedReply } from '../session/typed-reply.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { type Attempt, describeFailures, type Nodes, OWN_REQUESTS } from './nodes.js';
import { type ByNode, outcomeOf } from './outcome.js';
import type { Member } from './topology.js';

export interface SlotCommand {
  readonly slot: number;
  readonly args: Args;
}

/** While a slot moves, a command on several of its keys gets TRYAGAIN until they are on one node. */
const TRY_AGAIN = { times: 40, everyMs: 50 };

const bytesOf = (words: readonly string[]): Buffer[] => words.map((word) => Buffer.from(word, 'latin1'));

/** Follows redirections and failovers. It repeats only a command that no node has run. */
export async function callOwner(nodes: Nodes, slot: number, args: Args): Promise<TypedReply> {
  let node = nodes.ownerOf(slot);
  const hasNewOwner = async (): Promise<boolean> => {
    const { label } = node;
    await nodes.refresh();
    node = nodes.ownerOf(slot);
    return node.label !== label;
  };
  for (let redirects = 0, isAsking = false; ; redirects++) {
    let session = nodes.connected(node);
    try {
      if (session === null && nodes.topology?.kind === 'standalone') await hasNewOwner();
      session ??= await nodes.connect(node);
    } catch (error) {
      if (!(error instanceof ConnectError) || redirects >= MAX_REDIRECTS || !(await hasNewOwner())) throw error;
      isAsking = false;
      continue;
    }
    if (isAsking) await session.call(['ASKING'], false);
    const reply = await session.call(args, false);
    if (reply.type !== 'error' || redirects >= MAX_REDIRECTS) return reply;
    if (errorTextOf(reply).startsWith('READONLY') && nodes.topology?.kind === 'standalone' && (await hasNewOwner()))
      continue;
    const next = redirectOf(nodes, node, reply);
    if (next === null) return reply;
    ({ node, isAsking } = next);
  }
}

/** Returns where a MOVED or ASK from `from` leads, and records a MOVED. */
export function redirectOf(nodes: Nodes, from: Member, reply: TypedReply): { node: Member; isAsking: boolean } | null {
  const redirect = parseRedirect(errorTextOf(reply));
  if (redirect === null) return null;
  const node = nodes.memberAt(resolveClusterPeer(resolveUnknownHost(redirect.to, from.address.host), from.address));
  if (redirect.kind === 'MOVED') nodes.assign(redirect.slot, node);
  return { node, isAsking: redirect.kind === 'ASK' };
}

/** Pipelines commands to the owners of their slots. The commands of one slot keep their order. */
export async function callOwners(nodes: Nodes, commands: readonly SlotCommand[]): Promise<Attempt[]> {
  const groups = new Map<string, { node: Member; indexes: number[] }>();
  const anyNode = nodes.ownerOf(-1);
  for (const [i, { slot }] of commands.entries()) {
    const node = slot < 0 ? anyNode : nodes.ownerOf(slot);
    const group = groups.get(node.label);
    if (group) group.indexes.push(i);
    else groups.set(node.label, { node, indexes: [i] });
  }
  const attempts: Attempt[] = new Array(commands.length);
  const send = async ({ node, indexes }: { node: Member; indexes: number[] }): Promise<void> => {
    let answered = 0;
    const { failure = '' } = await nodes.attempt(node, async (session) => {
      const batch = indexes.map((i) => (commands[i] as SlotCommand).args);
      await session.callEach(batch, (reply) => (attempts[indexes[answered++] as number] = { node, reply }));
      return errorReply('');
    });
    for (const i of indexes.slice(answered)) attempts[i] = { node, failure };
  };
  await Promise.all([...groups.values()].map(send));
  for (const [i, { node, reply }] of attempts.entries())
    if (reply?.type === 'error' && /^(MOVED|ASK|TRYAGAIN Multiple) /.test(errorTextOf(reply)))
      attempts[i] = await nodes.attempt(node, () => callPatiently(nodes, commands[i] as SlotCommand));
  return attempts;
}

async function callPatiently(nodes: Nodes, { slot, args }: SlotCommand): Promise<TypedReply> {
  for (let tries = 1; ; tries++) {
    const reply = await callOwner(nodes, slot, args);
    if (!errorTextOf(reply).startsWith('TRYAGAIN Multiple') || tries === TRY_AGAIN.times) return reply;
    await pause(TRY_AGAIN.everyMs);
  }
}

/** Runs MGET, MSET, DEL and the like as one command per slot. The parts are not atomic together. */
export async function split(nodes: Nodes, spec: CommandSpec, words: readonly string[]): Promise<TypedReply> {
  const [, , step = 1] = spec.keyRange;
  if ((words.length - 1) % step !== 0) return decodeReply(arityError(spec.name));
  const parts = splitBySlot(words, step);
  const replies = await callParts(nodes, spec.name, parts, spec.isReadOnly);
  return Array.isArray(replies) ? decodeReply(combineParts(spec.responsePolicy, parts, replies)) : replies;
}

/** Computes SUNION, ZINTER and the like from the members of each key. */
export async function setOperation(nodes: Nodes, catalog: Catalog, words: readonly string[]): Promise<TypedReply> {
  const reply = await nodes.inspect(await nodes.connect(nodes.ownerOf(-1)), OWN_REQUESTS.hello);
  const { reads, finish } = planSetOperation(words, {
    profile: profileOf(fieldsOf(decode(encodeReply(reply))), catalog),
    resp: reply.type === 'map' ? 3 : 2,
    random: Math.random,
    canAllocate: () => true,
    hasHeap: () => true,
  });
  const replies = await callParts(nodes, words[0] ?? '', reads, true);
  return Array.isArray(replies) ? decodeReply(finish(replies)) : replies;
}

/** Returns the encoded replies, or an error that one server would give too. Rejects after a partial success. */
async function callParts(
  nodes: Nodes,
  name: string,
  parts: readonly { readonly slot: number; readonly command: readonly string[] }[],
  isReadOnly: boolean,
): Promise<Buffer[] | TypedReply> {
  if (parts.some(({ slot }) => nodes.connected(nodes.ownerOf(slot)) === null)) await nodes.refresh();
  const commands = parts.map(({ slot, command }) => ({ slot, args: bytesOf(command) }));
  const attempts = await callOwners(nodes, commands);
  const failed = attempts.filter(({ reply }) => !reply || reply.type === 'error');
  const [first] = failed;
  if (first === undefined) return attempts.map(({ reply }) => encodeReply(reply as TypedReply));
  if (first.reply && failed.every(({ reply }) => reply) && (isReadOnly || failed.length === attempts.length))
    return first.reply;
  const reasons = new Map(failed.map(({ node, reply, failure }) => [node, reply ? errorTextOf(reply) : failure]));
  throw new UserError(
    describeFailures(name.toUpperCase(), new Set(attempts.map(({ node }) => node)).size, [...reasons]),
  );
}

export async function randomKey(nodes: Nodes, primaries: readonly Member[], args: Args): Promise<TypedReply | ByNode> {
  const keys = await nodes.callEach(primaries, args);
  const checked = outcomeOf(['RANDOMKEY'], 'by-node', keys);
  if (!('byNode' in checked) || checked.failure !== null) return checked;
  const encode = ({ reply }: Attempt): Buffer => encodeReply(reply ?? errorReply('ERR'));
  const sizes = await nodes.callEach(primaries, ['DBSIZE']);
  return decodeReply(pickRandomKey(keys.map(encode), sizes.map(encode), Math.random()) ?? nil(2));
}

/** SCAN with the proxy's cursor, which names a primary. It starts again if the slots have moved since the last call. */
export async function scan(nodes: Nodes, primaries: readonly Member[], args: readonly Buffer[]): Promise<TypedReply> {
  const [name = '', cursor = '', ...options] = args;
  if (!/^\d{1,20}$/.test(String(cursor))) return errorReply('ERR invalid cursor');
  const checksum = checksumOf(primaries);
  let { shard, inner } = decodeCursor(BigInt(String(cursor)), checksum, primaries.length);
  const countAt = options.findLastIndex((word, i) => i % 2 === 0 && /^count$/i.test(String(word)));
  const wanted = countAt < 0 ? 10 : Number(options[countAt + 1]);
  let keys: readonly TypedReply[] = [];
  // A call that finishes a primary goes on to the next, so a small database takes one call, as on one server.
  do {
    const session = await nodes.connect(primaries[shard] as Member);
    const reply = await session.call([name, String(inner), ...options], false);
    const [position, page] = reply.items ?? [];
    if (!position || !page?.items) return reply;
    keys = keys.concat(page.items);
    inner = BigInt(position.bytes.toString());
    if (inner === 0n) shard++;
  } while (inner === 0n && shard < primaries.length && keys.length < wanted);
  const next = shard === primaries.length ? 0n : encodeCursor({ shard, inner }, checksum);
  const empty = decodeReply(array([]));
  return { ...empty, items: [decodeReply(bulk(String(next))), { ...empty, items: keys }] };
}
