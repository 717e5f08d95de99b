/**
 * INFO: selects the requested sections and formats them.
 *
 *   # Clients\r\n
 *   connected_clients:1\r\n          each section starts with its title; an empty line separates sections
 *
 * Section names and order match Redis 7.0.15. Fields for features that sextet lacks are zero.
 */
import { moduleFields } from '../modules.js';
import type { Node } from '../node.js';
import { clusterFields, cpuFields, keyspaceFields, serverFields, clientFields } from './info-basics.js';
import { commandFields, errorFields, latencyFields } from './info-commands.js';
import { memoryFields } from './info-memory.js';
import { withProfile } from './info-profiles.js';
import { replicationFields } from './info-replication.js';
import { persistenceFields, statsFields } from './info-stats.js';

export type Field = readonly [name: string, value: string | number];

interface Section {
  readonly names: readonly string[];
  readonly title: string;
  /** True if INFO without arguments shows the section. */
  readonly isDefault: boolean;
  readonly fields: (node: Node) => readonly Field[];
}

const loadedModuleFields = (node: Node): readonly Field[] => moduleFields(node.modules);

// biome-ignore format: a table
const SECTIONS: readonly Section[] = [
  { names: ['server'],                 title: 'Server',       isDefault: true,  fields: serverFields },
  { names: ['clients'],                title: 'Clients',      isDefault: true,  fields: clientFields },
  { names: ['memory'],                 title: 'Memory',       isDefault: true,  fields: memoryFields },
  { names: ['persistence'],            title: 'Persistence',  isDefault: true,  fields: persistenceFields },
  { names: ['stats'],                  title: 'Stats',        isDefault: true,  fields: statsFields },
  { names: ['replication'],            title: 'Replication',  isDefault: true,  fields: replicationFields },
  { names: ['cpu'],                    title: 'CPU',          isDefault: true,  fields: cpuFields },
  { names: ['module_list', 'modules'], title: 'Modules',      isDefault: true,  fields: loadedModuleFields },
  { names: ['commandstats'],           title: 'Commandstats', isDefault: false, fields: commandFields },
  { names: ['errorstats'],             title: 'Errorstats',   isDefault: true,  fields: errorFields },
  { names: ['latencystats'],           title: 'Latencystats', isDefault: false, fields: latencyFields },
  { names: ['cluster'],                title: 'Cluster',      isDefault: true,  fields: clusterFields },
  { names: ['keyspace'],               title: 'Keyspace',     isDefault: true,  fields: keyspaceFields },
];

/** Builds the INFO reply. `requested` holds lower-case section names; an empty list selects the default sections. */
export function infoText(node: Node, requested: readonly string[]): string {
  const everything = requested.includes('all') || requested.includes('everything');
  const isDefault = requested.length === 0 || requested.includes('default');
  const selected = SECTIONS.filter(
    (section) =>
      everything || (isDefault && section.isDefault) || section.names.some((name) => requested.includes(name)),
  );
  return selected
    .map((section) => `# ${section.title}\r\n${formatFields(withProfile(node, section.fields(node)))}`)
    .join('\r\n');
}

/**
 * Replaces line breaks with spaces. A path, a host name or an address announced by a replica may contain a line break,
 * and clients would parse the text after it as a new INFO field.
 */
function oneLine(value: string): string {
  return value.replace(/[\r\n]/g, ' ');
}

function formatFields(fields: readonly Field[]): string {
  let text = '';
  for (const [name, value] of fields) text += `${name}:${oneLine(String(value))}\r\n`;
  return text;
}
