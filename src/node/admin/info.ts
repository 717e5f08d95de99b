/**
 * INFO: selects the requested sections and formats them.
 *
 *   # Clients\r\n
 *   connected_clients:1\r\n          each section starts with its title; an empty line separates sections
 *
 * Section names and order match Redis 7.0.15. Fields for features that sextet lacks are zero.
 */
import type { Node } from '../node.js';
import { clusterFields, cpuFields, keyspaceFields, serverFields, clientFields } from './info-basics.js';
import { commandFields, errorFields, latencyFields } from './info-commands.js';
import { memoryFields } from './info-memory.js';
import { replicationFields } from './info-replication.js';
import { persistenceFields, statsFields } from './info-stats.js';

export type Field = readonly [name: string, value: string | number];

interface Section {
  readonly names: readonly string[];
  readonly title: string;
  /** True if INFO without arguments shows the section. */
  readonly usual: boolean;
  readonly fields: (node: Node) => readonly Field[];
}

// biome-ignore format: a table
const SECTIONS: readonly Section[] = [
  { names: ['server'],                 title: 'Server',       usual: true,  fields: serverFields },
  { names: ['clients'],                title: 'Clients',      usual: true,  fields: clientFields },
  { names: ['memory'],                 title: 'Memory',       usual: true,  fields: memoryFields },
  { names: ['persistence'],            title: 'Persistence',  usual: true,  fields: persistenceFields },
  { names: ['stats'],                  title: 'Stats',        usual: true,  fields: statsFields },
  { names: ['replication'],            title: 'Replication',  usual: true,  fields: replicationFields },
  { names: ['cpu'],                    title: 'CPU',          usual: true,  fields: cpuFields },
  { names: ['module_list', 'modules'], title: 'Modules',      usual: true,  fields: () => [] },
  { names: ['commandstats'],           title: 'Commandstats', usual: false, fields: commandFields },
  { names: ['errorstats'],             title: 'Errorstats',   usual: true,  fields: errorFields },
  { names: ['latencystats'],           title: 'Latencystats', usual: false, fields: latencyFields },
  { names: ['cluster'],                title: 'Cluster',      usual: true,  fields: clusterFields },
  { names: ['keyspace'],               title: 'Keyspace',     usual: true,  fields: keyspaceFields },
];

/** Builds the INFO reply. `requested` holds lower-case section names; an empty list selects the default sections. */
export function infoText(node: Node, asked: readonly string[]): string {
  const everything = asked.includes('all') || asked.includes('everything');
  const usual = asked.length === 0 || asked.includes('default');
  const meant = SECTIONS.filter(
    (section) => everything || (usual && section.usual) || section.names.some((name) => asked.includes(name)),
  );
  return meant.map((section) => `# ${section.title}\r\n${printed(section.fields(node))}`).join('\r\n');
}

/** A path, a host name or an address that a replica announced may contain a line break, which would start a field. */
function oneLine(value: string): string {
  return value.replace(/[\r\n]/g, ' ');
}

function printed(fields: readonly Field[]): string {
  let text = '';
  for (const [name, value] of fields) text += `${name}:${oneLine(String(value))}\r\n`;
  return text;
}
