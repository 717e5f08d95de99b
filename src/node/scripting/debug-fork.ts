/**
 * SCRIPT DEBUG YES. Redis forks and debugs in the child, whose writes vanish with it. Here the child is a second `Node`
 * in this process with a copy of the data, on a Host without files and connections. It debugs in sync mode, with the
 * debugging client as its only one.
 */
import { FileError, type Files, type Host } from '../../base/host.js';
import type { AuxRecord } from '../../persistence/module-aux.js';
import { RdbLoader } from '../../persistence/rdb-reader.js';
import { RdbWriter } from '../../persistence/rdb-writer.js';
import { formatOfDataset } from '../../persistence/versions/formats.js';
import type { Request } from '../../resp/request.js';
import { type Client, NO_CONNECTION } from '../client.js';
import type { Config } from '../config/config.js';
import { refused } from '../config/setting.js';
import type { Node } from '../node.js';
import { writeAll } from '../persistence/rdb-file.js';

/** The data is copied in one step, which must stay well below the node timeout. */
const MAX_DATA_BYTES = 128 * 1024 * 1024;
const MAX_FORKS = 4;
const UNAVAILABLE = 'not available in a debugging session';

export class DebugForks {
  private count = 0;

  constructor(private readonly node: Node) {}

  /** Hands the client and its EVAL over to a copy of the node. Returns an error message or null. */
  begin(request: Request, client: Client): string | null {
    const { node } = this;
    if (this.count === MAX_FORKS) return `ERR ${MAX_FORKS} debugging sessions are open. End one of them first.`;
    if (node.engine.arena.used > MAX_DATA_BYTES)
      return 'ERR SCRIPT DEBUG YES copies the data, which exceeds 128 MiB. Debug on a smaller dataset.';
    // The child writes to the socket directly, and would overtake the replies that `durability quorum` withholds.
    if (client.heldBytes > 0 || client.hasUsedData)
      return 'ERR Wait for the earlier replies before you debug a script.';
    let isOpen = true;
    const host = isolatedHost(node.host, node.engine.now, () => isOpen);
    const child = node.createSibling(host, detachedConfig(node.config));
    const error = copyData(node, child);
    if (error !== null) {
      isOpen = false;
      return `ERR Cannot copy the data for debugging: ${error}`;
    }
    const twin = twinOf(client, child);
    const evalRequest = request.copy();
    child.scripting.parent = node;
    child.scripting.freezeConditions(node);
    // As in Redis, the client leaves this node, which ignores the requests that follow the EVAL.
    node.replyQueue.sendNow(client);
    node.gone(client);
    this.count++;
    client.peerChannel = {
      receive: (bytes) => twin.peerChannel?.receive(bytes),
      down: () => {
        isOpen = false;
        client.peerChannel = null;
        this.count--;
      },
    };
    child.selectClient(twin);
    child.dispatcher.call(evalRequest, twin);
    child.replyQueue.flush(twin);
    return null;
  }
}

function twinOf({ link, id, database, resp, user, isUnrestricted, readOnly, asking }: Client, child: Node): Client {
  const connection = {
    ...NO_CONNECTION,
    write: (bytes: Buffer) => link.write(bytes),
    queuedBytes: () => link.queuedBytes(),
    end: () => link.end(),
    close: () => link.close(),
  };
  const twin = child.createClient(id, connection, child.host.monotonicMs());
  twin.scriptDebug = 'sync';
  return Object.assign(twin, { database, resp, user, isUnrestricted, readOnly, asking });
}

/** Returns an error message or null. */
function copyData(from: Node, to: Node): string | null {
  const { format } = formatOfDataset(from.engine, from.profile.rdbVersion);
  const records: AuxRecord[] = [];
  const moduleAux = { knows: () => true, take: (record: AuxRecord) => records.push(record) };
  const loader = new RdbLoader(to.engine, { isPrimary: false, checksum: false, now: from.engine.now, moduleAux });
  let error: string | null = null;
  writeAll(from, new RdbWriter({ compress: false, checksum: false, usage: 'none', format }), [], (bytes) => {
    const fed = error === null ? loader.feed(bytes) : null;
    if (fed?.kind === 'broken') error = fed.reason;
  });
  // An index that is defined after its keys is built in slices, which keeps this step short.
  if (error === null) for (const record of records) to.runningModules.loadAux(record);
  return error;
}

/** The child reads the parent's settings. It must not change them, replace their hooks, or save at a FLUSHALL. */
function detachedConfig(config: Config): Config {
  const overrides = { save: [], onAct: () => {}, onChange: () => {}, set: () => refused(UNAVAILABLE) };
  return Object.assign(Object.create(Object.getPrototypeOf(config)), config, overrides);
}

/** Its timers do nothing once the session has closed, so that the child stops and is garbage-collected. */
function isolatedHost(host: Host, wallMs: number, isOpen: () => boolean): Host {
  const offsetMs = wallMs - host.wallMs(); // a test may have moved the parent's clock
  const whileOpen = (run: () => void) => (): void => void (isOpen() && run());
  const refuse = (): never => {
    throw new FileError('EPERM', UNAVAILABLE);
  };
  return {
    monotonicMs: () => host.monotonicMs(),
    workMs: (recentMs) => host.workMs(recentMs),
    wallMs: () => host.wallMs() + offsetMs,
    random: () => host.random(),
    endOfIteration: (run) => host.endOfIteration(whileOpen(run)),
    after: (ms, run) => host.after(ms, whileOpen(run)),
    every: refuse,
    connect: refuse,
    files: new Proxy({} as Files, { get: () => refuse }),
    luaModule: () => host.luaModule(),
    ...(host.compileRegex && { compileRegex: host.compileRegex }),
    ...(host.library && { library: host.library }),
    log: host.log,
    process: host.process,
  };
}
