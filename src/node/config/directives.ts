/**
 * Creates a node's settings from the rows of the directive table, indexed by name and alias.
 *
 * This file also holds the validators that go beyond a value's kind, for file names, host names and the title template.
 */
import { isAuxText } from '../../gossip/node-details.js';
import { normalizeIp } from '../../base/ip-address.js';
import type { BuiltinModule, ModuleSetting } from '../../modules/module.js';
import { parseAnnounceRules } from '../../slots/announce-rules.js';
import { MODULES } from '../../base/modules.js';
import { type ProfileName, profilesIn } from '../../base/profiles.js';
import { allChoicesOf, PROFILE_ALIASES, PROFILE_CHANGES, rowIn } from './profile-rows.js';
import { ALIASES, DIRECTIVES, type DirectiveRow } from './table.js';
import { NumberSetting, OneOf, SomeOf, Text, YesNo } from './kinds.js';
import { ModuleNumber } from './module-number.js';
import { expandTitle } from './proc-title.js';
import type { Directive, SetContext, Setting } from './setting.js';
import {
  Bind,
  Dir,
  type WorkingDirectory,
  NotifyEvents,
  OomScores,
  OutputLimits,
  Percentiles,
  ReplicaOf,
  Save,
  SlotMetrics,
} from './specials.js';

type Check = (value: string) => string | null;

const isPath = (name: string): boolean => name.includes('/') || name.includes('\\');

const HOST_NAME_MAX = 255;

function checkHostName(name: string): string | null {
  if (name.length > HOST_NAME_MAX) return 'Hostnames must be less than 256 characters';
  for (const c of name) {
    const isFine = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c === '-' || c === '.';
    if (!isFine) return 'Hostnames may only contain alphanumeric characters, hyphens or dots';
  }
  return null;
}

/** These values are saved in nodes.conf and sent in every heartbeat. */
function checkAuxField(text: string, what: string): string | null {
  if (text.length > HOST_NAME_MAX) return `${what} must be less than 256 characters`;
  return isAuxText(text) ? null : `${what} contained invalid character`;
}

function checkIp(ip: string, version: 4 | 6): string | null {
  const isValid = ip === '' || (normalizeIp(ip) !== null && ip.includes(':') === (version === 6));
  return isValid ? null : `Invalid IPv${version} address`;
}

const CHECKS = new Map<string, Check>([
  ['dbfilename', (name) => (isPath(name) ? "dbfilename can't be a path, just a filename" : null)],
  ['appendfilename', (name) => checkName(name, 'appendfilename', 'filename')],
  ['appenddirname', (name) => checkName(name, 'appenddirname', 'dirname')],
  ['cluster-announce-hostname', checkHostName],
  ['cluster-announce-human-nodename', (name) => checkAuxField(name, 'Announced human node name')],
  ['availability-zone', (name) => checkAuxField(name, 'Availability zone')],
  ['cluster-announce-client-ipv4', (ip) => checkIp(ip, 4)],
  ['cluster-announce-client-ipv6', (ip) => checkIp(ip, 6)],
  ['cluster-announce-rules', checkAnnounceRules],
  ['metrics-bind', (addresses) => (addresses.trim() === '' ? "metrics-bind can't be empty" : null)],
  ['proc-title-template', checkTitle],
  ['hash-seed', (seed) => (seed.length > 256 ? 'hash-seed must be less than or equal to 256 characters' : null)],
]);

function checkAnnounceRules(text: string): string | null {
  const rules = parseAnnounceRules(text);
  return typeof rules === 'string' ? rules : null;
}

function checkName(name: string, directive: string, what: string): string | null {
  if (name === '') return `${directive} can't be empty`;
  return isPath(name) ? `${directive} can't be a path, just a ${what}` : null;
}

/**
 * Validates `proc-title-template` by expanding it with sample values. The sample for `{title}` is empty, so a template
 * that contains only that variable is rejected.
 */
function checkTitle(template: string): string | null {
  const sample = expandTitle(template, (name) => SAMPLE_TITLE.get(name) ?? null);
  return sample === null || sample === '' ? 'template format is invalid or contains unknown variables' : null;
}

const SAMPLE_TITLE = new Map([
  ['title', ''],
  ['listen-addr', '*:6379'],
  ['server-mode', ''],
  ['config-file', '-'],
  ['port', '6379'],
  ['tls-port', '0'],
  ['unixsocket', ''],
]);

function checkShutdown(words: readonly string[]): string | null {
  const both = words.includes('save') && words.includes('nosave');
  return both ? "shutdown options SAVE and NOSAVE can't be used simultaneously" : null;
}

type Correction = (value: bigint, context: SetContext) => bigint;

const HZ_MIN = 1n;
const HZ_MAX = 500n;
const BACKLOG_MIN = 16_384n;

/** Directives whose values are clamped instead of rejected. The minimum backlog size applies only to CONFIG SET. */
const CORRECTIONS = new Map<string, Correction>([
  ['hz', (hz) => (hz < HZ_MIN ? HZ_MIN : hz > HZ_MAX ? HZ_MAX : hz)],
  ['repl-backlog-size', (size, { inFile }) => (inFile || size > BACKLOG_MIN ? size : BACKLOG_MIN)],
]);

const noCheck: Check = () => null;

function specialOf(row: DirectiveRow, workingDir: WorkingDirectory): Setting {
  switch (row[0]) {
    case 'bind':
      return new Bind(row);
    case 'client-output-buffer-limit':
      return new OutputLimits(row);
    case 'cluster-slot-stats-enabled':
      return new SlotMetrics();
    case 'dir':
      return new Dir(workingDir);
    case 'latency-tracking-info-percentiles':
      return new Percentiles(row);
    case 'notify-keyspace-events':
      return new NotifyEvents();
    case 'oom-score-adj-values':
      return new OomScores(row);
    case 'replicaof':
      return new ReplicaOf();
    case 'save':
      return new Save(row);
    default:
      throw new Error(`no such special directive: ${row[0]}`);
  }
}

/** `base` is the row of table.ts, and `row` is that row with the profile's changes. */
function settingOf(row: DirectiveRow, base: DirectiveRow, workingDir: WorkingDirectory): Setting {
  const check = CHECKS.get(row[0]) ?? noCheck;
  switch (row[1]) {
    case 'yes/no':
      return new YesNo(row[2] === 'yes');
    case 'one of':
      return new OneOf(row, () => allChoicesOf(base));
    case 'some of':
      return new SomeOf(row, checkShutdown, () => allChoicesOf(base));
    case 'text':
    case 'text or none':
    case 'bytes or none':
      return new Text(row, check);
    case 'special':
    case 'special list':
      return specialOf(row, workingDir);
    default:
      return new NumberSetting(row, CORRECTIONS.get(row[0]) ?? ((value) => value));
  }
}

/** Converts a directive name to camel case: `hash-max-listpack-entries` becomes `hashMaxListpackEntries`. */
function fieldName(name: string): string {
  return name.replace(/[-_]./g, (gap) => gap[1]!.toUpperCase());
}

function infoOf(row: DirectiveRow): Omit<Directive, 'setting'> {
  const [name, kind, , , change, act] = row;
  const traits = change.split(' ');
  return {
    name,
    row,
    field: fieldName(name),
    act,
    severalArgs: kind === 'special list' || kind === 'some of',
    live: traits.includes('live'),
    protected: traits.includes('protected'),
    busy: traits.includes('busy'),
    hidden: traits.includes('hidden') || traits.includes('extension'),
    secret: traits.includes('secret'),
    profiles: profilesIn(traits),
    module: null,
    isFreeText: /^(text|bytes)/.test(kind) || name === 'dir',
  };
}

const OLD_NAMES = new Map<string, string[]>();
for (const [alias, name] of ALIASES) OLD_NAMES.set(name, [...(OLD_NAMES.get(name) ?? []), alias]);

/** Metadata and aliases for each directive, computed once and shared by all nodes in the process. */
const READ = DIRECTIVES.map((row) => ({
  info: infoOf(row),
  oldNames: OLD_NAMES.get(row[0]) ?? [],
}));

/** Returns the directives by name, in table order. Each alias directly follows its directive. */
export function makeDirectives(
  workingDir: WorkingDirectory,
  modules: readonly BuiltinModule[],
): Map<string, Directive> {
  const found = new Map<string, Directive>();
  for (const { info, oldNames } of READ) {
    const { row } = info;
    const setting = settingOf(row, row, workingDir);
    // With the spread first, V8 would create a hidden class for each directive.
    const directive = { setting, ...info };
    found.set(info.name, directive);
    for (const old of oldNames) found.set(old, { ...directive, name: old });
  }
  const current = (name: string): unknown => found.get(name)?.setting.field();
  const create = (each: ModuleSetting, row: DirectiveRow): Setting => {
    if (each[1] === 'number') return new ModuleNumber(each[0], each[2], each[3], current);
    if (each[1] === 'integer' || each[1] === 'unsigned') return new NumberSetting(row, (value) => value, each[5]);
    return each[1] === 'text' ? new Text(row, each[3]) : settingOf(row, row, workingDir);
  };
  for (const builtin of modules)
    for (const each of builtin.settings ?? []) {
      const row = directiveRowOf(each, builtin);
      // A module that is part of a profile needs no `loadmodule`.
      const module = MODULES[builtin.name].partOf === undefined ? builtin.name : null;
      found.set(row[0], { setting: create(each, row), ...infoOf(row), module });
    }
  for (const [profiles, alias, name] of PROFILE_ALIASES)
    found.set(alias, { ...found.get(name)!, name: alias, profiles });
  return found;
}

export function directiveRowOf(
  [name, kind, initial, range, summary]: ModuleSetting,
  { settingProfiles = [], startupSettings = [] }: BuiltinModule,
): DirectiveRow {
  const syntax = kind === 'integer' || kind === 'number' ? 'signed' : kind;
  const traits = [startupSettings.includes(name) ? 'start' : 'live', ...settingProfiles].join(' ');
  return [name, syntax, initial, typeof range === 'function' ? null : range, traits, '', summary];
}

/** Creates the directives that depend on the profile, with the profile's default values. */
export function makeProfileDirectives(profile: ProfileName, workingDir: WorkingDirectory): Directive[] {
  return DIRECTIVES.filter(([name]) => PROFILE_CHANGES.some((change) => change[1] === name)).map((base) => {
    const row = rowIn(profile, base);
    return { ...infoOf(row), setting: settingOf(row, base, workingDir) };
  });
}
