/**
 * The SQL that saves a database's rows and sequences in temporary tables, and puts them back. The application keeps its
 * connections and prepared statements, which a new database for each run would end.
 */
import type { Tables } from '../pairs/conflicts.js';
import { type Change, MAX_PARTS, type Part } from '../pairs/contents.js';
import { parseBody } from '../pairs/pattern.js';
import type { Stored } from '../pairs/stores.js';
import type { Psql } from './psql.js';

const SAVE = `
SET synchronous_commit = off;
SET lock_timeout = '10s';
SET statement_timeout = 0;
SET row_security = off;
SET jit = off;
SET work_mem = '64MB';
-- This turns off foreign keys, so that only changed tables need a reset. It needs a superuser.
DO $$ BEGIN SET session_replication_role = replica; EXCEPTION WHEN insufficient_privilege THEN END $$;

CREATE TEMP VIEW sextet_relations AS
  SELECT oid AS id, relkind AS kind FROM pg_class c
  WHERE relkind IN ('r', 'S') AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e');

-- Each write changes the number of rows, or gives a row a newer transaction ID.
CREATE FUNCTION pg_temp.version_of(id regclass) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text;
BEGIN
  EXECUTE format('SELECT (count(*), sum(xmin::text::bigint))::text FROM ONLY %s', id) INTO result;
  RETURN result;
END $$;

BEGIN ISOLATION LEVEL REPEATABLE READ;
CREATE TEMP TABLE sextet_saved AS
  SELECT id, kind, pg_temp.version_of(id) AS version, (
    SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
    WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
  ) AS columns FROM sextet_relations;
SELECT format('CREATE TEMP TABLE sextet_%s AS SELECT %s FROM ONLY %s', id, columns, id::regclass) FROM sextet_saved
\\gexec
COMMIT;

CREATE FUNCTION pg_temp.reset() RETURNS void LANGUAGE plpgsql AS $$
DECLARE changed oid[]; step text; deletes text; inserts text; disables text; enables text;
BEGIN
  FOR step IN SELECT id::regclass FROM sextet_relations WHERE id NOT IN (SELECT id FROM sextet_saved) LOOP
    RAISE 'The application created % after it began to listen. Run its migrations first.', step;
  END LOOP;
  FOR step IN SELECT id FROM sextet_saved WHERE kind = 'S' LOOP
    EXECUTE format('SELECT setval(%s::oid, last_value, is_called) FROM sextet_%1$s', step);
  END LOOP;
  changed := ARRAY(SELECT id FROM sextet_saved WHERE kind = 'r' AND version <> pg_temp.version_of(id));
  IF changed = '{}' THEN RETURN; END IF;
  IF current_setting('session_replication_role') <> 'replica' THEN
    changed := ARRAY(SELECT id FROM sextet_saved WHERE kind = 'r');
  END IF;
  SELECT string_agg(format('ALTER TABLE %s DISABLE TRIGGER %I', tgrelid::regclass, tgname), ';'),
    string_agg(format('ALTER TABLE %s ENABLE %s TRIGGER %I', tgrelid::regclass,
      CASE tgenabled WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, tgname), ';')
    INTO disables, enables FROM pg_trigger WHERE tgrelid = ANY(changed) AND NOT tgisinternal AND tgenabled <> 'D';
  -- Foreign keys are checked at the end of a statement, so one statement for all tables needs no order.
  SELECT string_agg(format('t%s AS (DELETE FROM ONLY %s)', id, id::regclass), ','),
    string_agg(format('t%s AS (INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE TABLE sextet_%1$s)',
      id, id::regclass, columns), ',')
    INTO deletes, inserts FROM sextet_saved WHERE id = ANY(changed);
  SET CONSTRAINTS ALL IMMEDIATE;
  EXECUTE format('%s; WITH %s SELECT; WITH %s SELECT; %s', disables, deletes, inserts, enables);
  UPDATE sextet_saved SET version = pg_temp.version_of(id) WHERE id = ANY(changed);
END $$;`;

const ROW_COUNTS = `
SELECT coalesce(json_agg(json_build_object('name', relname, 'type', 'table',
  'size', substring(pg_temp.version_of(id) FROM '[0-9]+')::bigint)), '[]')
FROM sextet_saved JOIN pg_class ON oid = id WHERE kind = 'r';`;

/**
 * For each written table, the rows that it has gained (n > 0) or lost since it was saved. Rows are compared as text,
 * because some types have no equality. Only those that differ leave the server.
 */
const CHANGED_ROWS = `
SELECT format($$
  SELECT json_build_array(%L, %L::json, coalesce(json_agg(json_build_array(r::sextet_%s, n)), '[]'))::text || ',' FROM (
    SELECT r, sum(n) AS n FROM (
      SELECT ROW(%s)::text AS r, 1 AS n FROM ONLY %s UNION ALL SELECT ROW(s.*)::text, -1 FROM sextet_%3$s s
    ) AS both_sides GROUP BY r HAVING sum(n) <> 0 LIMIT ${MAX_PARTS + 1}
  ) AS changed$$,
  relname, (
    SELECT coalesce(json_agg(attname ORDER BY attnum), '[]') FROM pg_index JOIN pg_attribute ON attrelid = indrelid
    WHERE indrelid = id AND indisprimary AND attnum = ANY(indkey)
  ), id, columns, id::regclass)
FROM sextet_saved JOIN pg_class ON oid = id WHERE CASE WHEN kind = 'r' THEN version <> pg_temp.version_of(id) END
\\gexec`;

type ChangedRows = [table: string, primaryKey: string[], rows: [row: Record<string, unknown>, n: number][]];

/** A write reaches the tables that refer to its own, through a cascade or a lock. */
const TABLES = `
WITH RECURSIVE relations AS (
  SELECT oid AS id, lower(relname) AS name, relkind = 'r' AND NOT (relhasrules OR relrowsecurity OR relhassubclass)
    AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal) AS is_plain
  FROM pg_class c
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
), reach AS (
  SELECT name AS source, id FROM relations
  UNION SELECT source, conrelid FROM reach JOIN pg_constraint ON confrelid = id
)
SELECT coalesce(json_agg(json_build_array(source, names) ORDER BY names IS NULL), '[]') FROM (
  SELECT source, CASE WHEN bool_and(is_plain) THEN array_agg(name) END AS names
  FROM reach JOIN relations USING (id) GROUP BY source
  UNION SELECT lower(proname), NULL FROM pg_proc
  WHERE provolatile <> 'i' AND pronamespace::regnamespace::text !~ '^(pg_|information_schema$)'
) AS found;`;

export class PostgresReset {
  /** `session` is connected to the copy, and owns the temporary tables. */
  constructor(private readonly session: Psql) {}

  async save(): Promise<void> {
    await this.session.query(SAVE);
  }

  async reset(): Promise<void> {
    await this.session.query('SELECT pg_temp.reset();');
  }

  async counts(): Promise<Stored[]> {
    return JSON.parse(await this.session.query(ROW_COUNTS));
  }

  async changes(): Promise<Change[]> {
    const tables = parseBody(`[${(await this.session.query(CHANGED_ROWS)).slice(0, -1)}]`) as ChangedRows[];
    return tables.map(([name, primaryKey, rows]) => {
      if (rows.length > MAX_PARTS) return { kind: 'table', name, leftOut: 'too many changed rows' };
      const partOf = (row: Record<string, unknown>): Part => [
        primaryKey.map((column) => `${column}=${row[column]}`).join(' ') || null,
        // A text column may hold JSON, of which only some fields vary.
        Object.fromEntries(
          Object.entries(row).map(([key, it]) => [
            key,
            typeof it === 'string' && /^[[{]/.test(it) ? parseBody(it) : it,
          ]),
        ),
      ];
      const side = (sign: number): Part[] => rows.flatMap(([row, n]) => Array(Math.max(0, sign * n)).fill(partOf(row)));
      return { kind: 'table', name, before: side(-1), after: side(1) };
    });
  }

  /** Returns no table if a name is not one word, because the search would not find it in a statement. */
  async tables(): Promise<Tables> {
    const tables: Tables = new Map(JSON.parse(await this.session.query(TABLES)));
    return [...tables.keys()].every((name) => /^\w+$/.test(name)) ? tables : new Map();
  }

  async skipIds(count: number): Promise<void> {
    await this.session.query(`
SELECT format('SELECT setval(%s::oid, last_value + ${count}, is_called) FROM %s WHERE last_value < %s',
  id, id::regclass, seqmax - 2 * ${count}) FROM sextet_saved JOIN pg_sequence ON seqrelid = id \\gexec`);
  }
}
