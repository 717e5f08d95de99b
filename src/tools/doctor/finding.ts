/**
 * A result of `sextet doctor`: the problem, the affected servers and the fix. Rank `wrong` means that clients or the
 * next failover are affected; `hint` is a recommendation. `doctor --json` prints `Finding` as it is.
 */
import type { ClientAddress } from '../connection.js';
import type { NodeLine, Topology } from '../topology.js';
import { count, field, fromHere, type Patient, placeOf, selfOf } from './patient.js';

export interface Finding {
  readonly rank: 'wrong' | 'hint';
  /** The addresses of the affected servers. Empty if the finding concerns the deployment as a whole. */
  readonly at: readonly string[];
  readonly what: string;
  readonly remedy: string;
}

/** The reports of all inspected servers, and their merged topology. */
export interface Ward {
  readonly patients: readonly Patient[];
  /** The servers that granted access and reported their state. */
  readonly open: readonly Patient[];
  readonly topology: Topology;
}

export type Rule = (ward: Ward) => Finding[];

/** Builds a rule that checks each accessible server. The check returns null if it finds nothing. */
export function forEach(judge: (patient: Patient, ward: Ward) => Omit<Finding, 'at'> | null): Rule {
  return (ward) =>
    ward.open.flatMap((patient) => {
      const said = judge(patient, ward);
      return said ? [{ ...said, at: [placeOf(patient.address)] }] : [];
    });
}

export const wrong = (what: string, remedy: string) => ({ rank: 'wrong', what, remedy }) as const;
export const hint = (what: string, remedy: string) => ({ rank: 'hint', what, remedy }) as const;

/** Returns the address at which a node was inspected, or else its address in CLUSTER NODES. */
export function shownAt(line: NodeLine, { patients }: Ward): string {
  const visited = patients.find(({ view }) => view?.viewer === line.id);
  return placeOf(visited?.address ?? line);
}

function patientOf(id: string, { patients }: Ward): Patient | undefined {
  return patients.find(({ view }) => view?.viewer === id);
}

/** True if the node is flagged FAIL or PFAIL. */
export function isFailing({ flags }: NodeLine): boolean {
  return flags.includes('fail') || flags.includes('fail?');
}

/** Returns a node's CLUSTER NODES line from every view except its own. */
export function linesAbout(id: string, { open }: Ward): NodeLine[] {
  return open.flatMap(({ view }) => {
    const line = view && view.viewer !== id ? view.lines.get(id) : undefined;
    return line ? [line] : [];
  });
}

/** Returns the cluster primaries among the accessible servers. */
export function primariesOf({ topology }: Ward): NodeLine[] {
  return [...topology.members.values()].filter(({ role }) => role === 'primary');
}

export function isClustered({ info }: Patient): boolean {
  return field(info, 'cluster_enabled') === '1';
}

/** Returns the report of a replica's primary, if it was inspected. */
export function primaryOf(patient: Patient, ward: Ward): Patient | undefined {
  const id = selfOf(patient)?.primaryId;
  if (id) return patientOf(id, ward);
  const place = followed(patient);
  return place === null ? undefined : ward.patients.find(({ address }) => placeOf(address) === placeOf(place));
}

/** Returns the address of a replica's primary according to the replica's INFO. */
export function followed({ info, address }: Patient): ClientAddress | null {
  if (field(info, 'role') !== 'slave') return null;
  return fromHere({ host: field(info, 'master_host'), port: count(info, 'master_port') }, address);
}

const MIB = 1024 * 1024;

export function mib(bytes: number): string {
  return `${(bytes / MIB).toFixed(bytes < 10 * MIB ? 1 : 0)} MiB`;
}

/** Abbreviates a list: `a, b, c and 3 more`. */
export function some(places: readonly string[]): string {
  const few = places.slice(0, 3).join(', ');
  return places.length > 3 ? `${few} and ${places.length - 3} more` : few;
}
