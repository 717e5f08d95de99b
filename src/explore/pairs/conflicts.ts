/** Decides from the commands of a run whether its two actions can affect each other. In doubt they can. */
import * as sql from '../../embed/relay/sql.js';
import type { SentCommand } from '../schedule/diagram.js';

/**
 * By lower-case name, the tables that a write to each table can change. Null stands for a view, a function or a table
 * with a trigger, which can reach any table.
 */
export type Tables = ReadonlyMap<string, readonly string[] | null>;

interface Access {
  readonly store: 'redis' | 'sql';
  /** Null for the whole store. */
  readonly names: readonly string[] | null;
  readonly writes: boolean;
}

const USES_OTHER_KEYS = /^(eval|fcall|sort|ft\.|ts\.)/;
/** Two renewals of a session give the same result in either order. */
const RENEWAL = /^P?EXPIRE \S+ [1-9]\d*$/;
const TRANSACTION = /^(begin|start|commit|end|rollback|savepoint|release)\b[^;]*;?$/i;
/** `...` marks a statement that was too long to keep. */
const REACHES_FURTHER = /advisory|notify|nextval|setval|\.\.\./i;

export function mayConflict(commands: readonly SentCommand[], tables: Tables): boolean {
  if (commands.some(({ actor }) => actor > 1)) return true; // a worker
  const [a = [], b = []] = [0, 1].map((id) =>
    commands.filter(({ actor }) => actor === id).flatMap((each) => accessOf(each, tables) ?? []),
  );
  const overlap = (x: Access, y: Access): boolean =>
    x.store === y.store && (x.names?.some((name) => y.names?.includes(name) ?? true) ?? true);
  return a.some((x) => b.some((y) => (x.writes || y.writes) && overlap(x, y)));
}

function accessOf({ name, text, keys, mayWrite, statement }: SentCommand, tables: Tables): Access | null {
  if (statement !== undefined) return TRANSACTION.test(statement) ? null : tableAccessOf(statement, tables);
  if (name === 'multi' || name === 'exec') return null;
  const isOpen = keys.length === 0 || USES_OTHER_KEYS.test(name);
  return {
    store: 'redis',
    names: isOpen ? null : keys.map(String),
    writes: isOpen || (mayWrite && !RENEWAL.test(text)),
  };
}

/** Each word that is the name of a table counts, so no syntax can hide one. */
function tableAccessOf(statement: string, tables: Tables): Access {
  const named = (statement.toLowerCase().match(/\w+/g) ?? []).filter((word) => tables.has(word));
  if (named.length === 0 || REACHES_FURTHER.test(statement) || named.some((name) => tables.get(name) === null))
    return { store: 'sql', names: null, writes: true };
  const writes = !sql.isPlainRead(statement);
  return { store: 'sql', names: writes ? named.flatMap((name) => tables.get(name)!) : named, writes };
}
