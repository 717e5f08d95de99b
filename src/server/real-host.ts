/**
 * The production `Host`. A node accesses real clocks, randomness, timers, sockets and files only through this class.
 */
import { randomFillSync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { arch, release, totalmem, type } from 'node:os';
import { performance } from 'node:perf_hooks'; // faster than the global, which is a getter
import { byteString, decodeText } from '../base/text.js';
import type { Host, LinkEvents, LogSink, OomScores, ProcessInfo, StreamAddress, Timer } from '../base/host.js';
import type { NodeNetwork } from '../faults/node-network.js';
import type { ByteLink, CertificateInfo, CertificateRole, WasmModule } from '../base/host.js';
import { asFileError, attempt } from './file-error.js';
import { RealFiles } from './files.js';
import { loadLibrary } from './libraries.js';
import { addressSpaceCheck } from './memory/address-space.js';
import { availableMemoryBytes } from './memory/available.js';
import { heapWatch } from './memory/heap-watch.js';
import { openLink, openPlaintext, type LinkTarget, type SocketLink } from './net/bus-links.js';
import { compileLua } from './lua-module.js';
import { secureRandomBytes } from './random.js';
import { regexCompiler } from './regex-engine.js';
import { startWriter } from './file-writer.js';
import type { Tls } from './tls/tls.js';

export class RealHost implements Host {
  readonly files: RealFiles;
  readonly startWriter = startWriter;
  readonly process: ProcessInfo;
  readonly oomScores?: OomScores;
  /** Set if the server supports TLS. */
  tls: Tls | null = null;
  /** Set for a node of a launcher. */
  network: NodeNetwork | null = null;
  /** A collection that finds no Immediate alive drops its hidden class, and deoptimizes the code that schedules one. */
  lastImmediate: unknown = null;
  private readonly pool = new Uint32Array(1024);
  private drawn = this.pool.length;
  private fills = 0;
  private lua: WasmModule | null = null;
  private readonly missing = new Set<string>();
  private readonly links = new Set<SocketLink>();
  private isStopped = false;

  constructor(
    readonly log: LogSink,
    configFile: string,
    locks = new Set<string>(),
  ) {
    this.files = new RealFiles((text) => log.log('warning', text), undefined, locks);
    this.process = processInfo(configFile);
    if (process.platform === 'linux') this.oomScores = OOM_SCORES;
  }

  readonly library = loadLibrary;
  readonly compileRegex = regexCompiler();

  luaModule(): WasmModule {
    return (this.lua ??= compileLua());
  }

  certificate(role: CertificateRole): CertificateInfo | null {
    return this.tls?.credentials?.certificates[role] ?? null;
  }

  monotonicMs(): number {
    return performance.now();
  }

  workMs(recentMs?: number): number {
    return recentMs ?? this.monotonicMs();
  }

  wallMs(): number {
    return Date.now();
  }

  /** Uses the system's CSPRNG, so that hash seeds and node ids cannot be guessed. */
  random(): number {
    if (this.drawn === this.pool.length) {
      // A few fills are enough for most servers, and do not load `node:crypto`. Later ones must be fast.
      if (this.fills++ < 16) secureRandomBytes(this.pool.byteLength).copy(new Uint8Array(this.pool.buffer));
      else randomFillSync(this.pool);
      this.drawn = 0;
    }
    return (this.pool[this.drawn++] ?? 0) / 0x1_0000_0000;
  }

  endOfIteration(run: () => void): void {
    if (!this.isStopped) this.lastImmediate = setImmediate(run);
  }

  after(ms: number, run: () => void): Timer {
    const timer = setTimeout(() => this.isStopped || run(), ms);
    return { cancel: () => clearTimeout(timer) };
  }

  every(ms: number, run: () => void): Timer {
    const timer = setInterval(() => (this.isStopped ? clearInterval(timer) : run()), ms);
    return { cancel: () => clearInterval(timer) };
  }

  connect(address: StreamAddress, events: LinkEvents): ByteLink {
    const open = (watched: LinkEvents): ByteLink => this.openLink(address, watched);
    return this.network === null ? open(events) : this.network.connect(address, events, open);
  }

  /** Opens an outbound link to which no fault applies. `tls` is used if the address requires encryption. */
  openLink(address: StreamAddress, events: LinkEvents, tls: Tls | null = this.tls): SocketLink {
    const isSecure = address.isSecure === true && tls !== null;
    const open = isSecure ? (place: LinkTarget) => tls.connect(place) : openPlaintext;
    const watched: LinkEvents = {
      onUp: () => events.onUp(),
      onBytes: (bytes) => events.onBytes(bytes),
      onDown: (reason) => {
        this.links.delete(link);
        if (!this.isStopped) events.onDown(reason);
      },
    };
    const link = openLink({ ...address, host: decodeText(address.host) }, watched, open, (from, reason) =>
      this.connectsWithout(from, reason),
    );
    this.links.add(link);
    if (this.isStopped) link.close();
    return link;
  }

  /** Ends the node's timers and outbound links, so that another node can take its place in the process. */
  stop(): void {
    this.isStopped = true;
    for (const link of this.links) link.close();
    this.tls?.stopReloads();
  }

  /** Warns that the source address is unusable. Links reconnect repeatedly, so each address is logged only once. */
  private connectsWithout(from: string, reason: string): void {
    if (this.missing.has(from)) return;
    this.missing.add(from);
    const what = `Cannot connect from bind-source-addr ${from}: ${reason}`;
    this.log.log('warning', `${what}. Using the default source address instead.`);
  }
}

/** Reading a file in /proc costs as much as the rest of INFO. Redis also samples its RSS, at this interval. */
const SAMPLE_MS = 100;

function sampled(read: () => number): () => number {
  let value = 0;
  let readAt = Number.NEGATIVE_INFINITY;
  return () => {
    const now = performance.now();
    if (now - readAt >= SAMPLE_MS) [value, readAt] = [read(), now];
    return value;
  };
}

function processInfo(configFile: string): ProcessInfo {
  return {
    pid: process.pid,
    executable: byteString(process.argv[1] ?? process.execPath),
    configFile,
    os: `${type()} ${release()} ${arch() === 'x64' ? 'x86_64' : arch()}`,
    archBits: 64,
    runId: secureRandomBytes(20).toString('hex'),
    rssBytes: sampled(() => process.memoryUsage.rss()),
    canAllocate: addressSpaceCheck(),
    heap: heapWatch(),
    totalMemoryBytes: sampled(totalmem),
    freeMemoryBytes: availableMemoryBytes,
    // Node counts the iterations since 20.18 and 22.8. Bun and Deno measure neither value.
    eventLoop: () => ({
      cycles: performance.nodeTiming?.uvMetricsInfo?.loopCount ?? 0,
      activeMs: performance.eventLoopUtilization?.().active ?? 0,
    }),
    cpu() {
      const { user, system } = process.cpuUsage();
      return { user: user / 1e6, system: system / 1e6, childrenUser: 0, childrenSystem: 0 };
    },
  };
}

const OOM_SCORES: OomScores = {
  read(pid) {
    try {
      return Number.parseInt(readFileSync(oomScoreFile(pid), 'latin1'), 10);
    } catch (error) {
      throw asFileError(error);
    }
  },
  write: (pid, score) => attempt(() => writeFileSync(oomScoreFile(pid), `${score}\n`, { flag: 'r+' })),
};

/**
 * Returns the path of a process's oom_score_adj file. The current process uses /proc/self, because /proc may belong to
 * another pid namespace.
 */
function oomScoreFile(pid: number): string {
  return `/proc/${pid === process.pid ? 'self' : pid}/oom_score_adj`;
}
