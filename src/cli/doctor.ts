/**
 * `sextet doctor`: inspects running sextet or Redis servers, and reports problems with a suggested fix for each. It
 * never changes anything on a server. The exit code is 0 if there are no problems, even if there are hints.
 */
import { diagnose } from '../tools/doctor/diagnose.js';
import type { Door } from '../tools/doctor/door.js';
import { type Finding, wrong } from '../tools/doctor/finding.js';
import type { Patient } from '../tools/doctor/patient.js';
import { visitAll } from '../tools/doctor/visit.js';
import { ClusterFolder, type Description } from '../tools/folder.js';
import { LOCALHOST } from '../tools/ports.js';
import { isRunning, lookAround } from '../tools/running/sightings.js';
import { counted, UserError } from '../tools/trouble.js';
import { pause } from '../tools/wait.js';
import { type CliOptions, UsageError } from './arguments.js';
import { deskOf, typed } from './cluster/typed.js';
import { doorsOf } from './doors.js';
import { printable } from './key-text.js';
import type { Terminal } from './terminal.js';

/**
 * The delay before problems are checked again. Gossip spreads a recent change within this time, so transient problems
 * are not reported.
 */
const SECOND_LOOK_MS = 1_500;

interface Report {
  readonly patients: readonly Patient[];
  readonly findings: readonly Finding[];
}

export async function runDoctor(told: CliOptions, terminal: Terminal, root: string): Promise<number> {
  const { patients, findings } = await look(told, terminal, root);
  terminal.say(told.json ? JSON.stringify(findings, null, 2) : asText(findings, patients, terminal));
  return findings.some(({ rank }) => rank === 'wrong') ? 1 : 0;
}

async function look(told: CliOptions, terminal: Terminal, root: string): Promise<Report> {
  const { doors, others, key } = doorsOf(told);
  if (others.length > 1) throw new UsageError(`expected one directory, got ${others.join(' and ')}`);
  if (doors.length > 0 && others.length === 0) return examine(doors, terminal);
  const folder = new ClusterFolder(others[0] ?? told.dir);
  const description = folder.describe();
  if (!description) {
    throw new UserError(
      `No cluster found in ${folder.shown}. Specify a directory, a port (--port 7000) or an address (10.0.0.1:7000).`,
    );
  }
  const { password, tls } = folder.loginOf(description);
  const ownKey = { ...key, tls: key.tls ?? tls, password: (key.user ?? key.password) ? key.password : password };
  const members = description.members.map(({ port }) => ({ address: { host: LOCALHOST, port }, key: ownKey }));
  if (!(await isDown(folder, description, members))) return examine([...doors, ...members], terminal);
  const finding = downIn(folder, description, root);
  if (doors.length === 0) return { patients: [], findings: [finding] };
  const { patients, findings } = await examine(doors, terminal);
  return { patients, findings: [finding, ...findings] };
}

/**
 * True if no node of the cluster is running. A server on one of the cluster's ports that refuses the connection's
 * credentials cannot be identified, so it counts as running.
 */
async function isDown(folder: ClusterFolder, description: Description, members: readonly Door[]): Promise<boolean> {
  const sightings = await lookAround(folder, description);
  for (const { connection } of sightings) connection?.close();
  if (sightings.some(isRunning)) return false;
  const answering = await visitAll(members);
  return answering.every(({ access }) => access.kind === 'open' || access.kind === 'unreachable');
}

function downIn(folder: ClusterFolder, { members }: Description, root: string): Finding {
  const nodes = members.length === 1 ? 'its node is not running' : `none of its ${members.length} nodes is running`;
  const remedy = `run "${typed(deskOf(root), 'up', folder.path)}" to restart it with its data`;
  return { ...wrong(`the cluster in ${folder.shown} is down: ${nodes}`, remedy), at: [] };
}

async function examine(from: readonly Door[], terminal: Terminal): Promise<Report> {
  const progress = terminal.progress();
  try {
    progress.step('querying the nodes');
    let patients = await visitAll(from);
    let findings = diagnose(patients);
    if (findings.some(({ rank }) => rank === 'wrong')) {
      progress.step('checking again');
      await pause(SECOND_LOOK_MS);
      patients = await visitAll(from);
      findings = diagnose(patients);
    }
    return { patients, findings };
  } finally {
    progress.done();
  }
}

const MARKS = { wrong: ['red', '✗'], hint: ['yellow', '!'] } as const;

function asText(findings: readonly Finding[], patients: readonly Patient[], terminal: Terminal): string {
  const lines = findings.flatMap(({ rank, at, what, remedy }) => {
    const [colour, mark] = MARKS[rank];
    const subject = at.length === 0 ? '' : `${terminal.paint('bold', printable(listOf(at)))} `;
    return [
      `\n  ${terminal.paint(colour, mark)} ${subject}${printable(what)}`,
      `    ${terminal.paint('dim', `fix: ${printable(remedy)}`)}`,
    ];
  });
  const wrong = findings.filter(({ rank }) => rank === 'wrong').length;
  const hints = findings.length - wrong;
  const looked = patients.length === 0 ? '' : `${counted(patients.length, 'server', 'servers')} checked: `;
  const verdict = wrong === 0 ? 'no problems found' : `${counted(wrong, 'problem', 'problems')} found`;
  const also = hints === 0 ? '' : `, ${counted(hints, 'hint', 'hints')}`;
  const mark = terminal.paint(wrong === 0 ? 'green' : 'red', '●');
  return [`\n  ${mark} ${looked}${verdict}${also}`, ...lines].join('\n');
}

function listOf(places: readonly string[]): string {
  return places.length > 1 ? `${places.slice(0, -1).join(', ')} and ${places.at(-1)}:` : `${places[0]}`;
}
