/**
 * A fixture of six servers, built from the captured output of real Redis 7.0.15 nodes (test/golden/doctor). Tests edit
 * that output and check the resulting findings.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseInfo } from '../../../src/parsers/info.js';
import { diagnose } from '../../../src/admin/doctor/diagnose.js';
import type { ServerReport } from '../../../src/admin/doctor/server-report.js';
import { parseView } from '../../../src/parsers/topology.js';

const GOLDEN = join(import.meta.dirname, '..', '..', 'golden', 'doctor');
const PORTS = [27100, 27101, 27102, 27103, 27104, 27105]; // the last three are replicas

type Section = 'info' | 'nodes' | 'cluster' | 'settings';

export class CapturedServer {
  private readonly texts = new Map<string, string>();
  /** Overrides for the report fields that do not come from captured text. */
  rest: Partial<ServerReport> = {};

  constructor(readonly port: number) {
    const sections = readFileSync(join(GOLDEN, `${port}.txt`), 'utf8').split(/^== /m);
    for (const section of sections) {
      const end = section.indexOf('\n');
      this.texts.set(section.slice(0, end), section.slice(end + 1));
    }
  }

  text(section: Section): string {
    return this.texts.get(section) ?? '';
  }

  /** Replaces text in a section. Throws if nothing matches, because the test would then be vacuous. */
  change(section: Section, from: string | RegExp, to: string): void {
    const before = this.text(section);
    const after = before.replace(from, to);
    if (after === before) throw new Error(`no ${from} in the ${section} of ${this.port}`);
    this.texts.set(section, after);
  }

  /** Sets a `name:value` line, appending it if it is missing. */
  set(section: Section, name: string, value: string): void {
    const line = new RegExp(`^${name}:.*$`, 'm');
    const before = this.text(section);
    const entry = `${name}:${value}`;
    this.texts.set(section, line.test(before) ? before.replace(line, entry) : `${before}${entry}\n`);
  }

  get report(): ServerReport {
    const fields = (section: Section) => parseInfo(this.text(section).replaceAll('\n', '\r\n'));
    const nodes = this.text('nodes');
    return {
      address: { host: '127.0.0.1', port: this.port },
      access: { kind: 'open' },
      isUnlocked: false,
      info: fields('info'),
      settings: fields('settings'),
      cluster: fields('cluster'),
      users: [],
      view: nodes === '' ? null : parseView(nodes),
      clock: { aheadMs: 0, errorMs: 1 },
      certificateLeftMs: null,
      isBusReachable: true,
      ...this.rest,
    };
  }
}

export class CapturedCluster {
  readonly all = PORTS.map((port) => new CapturedServer(port));

  at(port: number): CapturedServer {
    const found = this.all.find((one) => one.port === port);
    if (!found) throw new Error(`no server on port ${port}`);
    return found;
  }

  /** Applies a replacement to the CLUSTER NODES output of every server. */
  everywhere(from: RegExp, to: string): void {
    for (const one of this.all) one.change('nodes', from, to);
  }

  /** Makes a server unreachable and flags it as failed in the other views. */
  dead(port: number): void {
    this.all.splice(this.all.indexOf(this.at(port)), 1);
    for (const one of this.all) one.change('nodes', new RegExp(`(:${port}@\\d+ )(master|slave)`), '$1$2,fail');
    this.silent.push(port);
  }

  private readonly silent: number[] = [];

  get reports(): ServerReport[] {
    const gone = this.silent.map((port): ServerReport => {
      const empty = new Map<string, string>();
      return {
        address: { host: '127.0.0.1', port },
        access: { kind: 'unreachable', reason: 'connect ECONNREFUSED' },
        isUnlocked: false,
        info: empty,
        settings: empty,
        cluster: empty,
        users: [],
        view: null,
        clock: null,
        certificateLeftMs: null,
        isBusReachable: null,
      };
    });
    return [...this.all.map(({ report }) => report), ...gone];
  }
}

export type Change = (cluster: CapturedCluster) => void;
/** A change and the prefixes of the expected findings, in the form `wrong|hint ports: text`. */
export type Row = readonly [name: string, change: Change, ...findings: string[]];

/** Overrides fields of one server. */
export function withValues(port: number, values: Partial<Record<Section, Readonly<Record<string, string>>>>): Change {
  return (cluster) => {
    for (const section of ['info', 'settings', 'cluster'] as const) {
      for (const [name, value] of Object.entries(values[section] ?? {})) cluster.at(port).set(section, name, value);
    }
  };
}

/** Makes one server deny access with this error. */
export function refuses(port: number, text: string): Change {
  return (cluster) => {
    cluster.at(port).rest = { access: { kind: 'refused', text }, view: null };
  };
}

export function testRows(rows: readonly Row[]): void {
  const cases = rows.map(([name, change, ...expected]) => ({ name, change, expected }));
  test.each(cases)('$name', ({ change, expected }) => {
    const cluster = new CapturedCluster();
    change(cluster);
    const found = diagnose(cluster.reports).map(({ rank, at, what }) => {
      const ports = at.map((index) => index.replace('127.0.0.1:', ''));
      return `${rank} ${ports.join(' ')}: ${what}`;
    });
    expect(found.map((text, i) => text.slice(0, expected[i]?.length))).toEqual(expected);
  });
}
