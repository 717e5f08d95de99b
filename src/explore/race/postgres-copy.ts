/** A temporary copy of the user's Postgres database, on the same server. The original is only read. */
import { randomBytes } from 'node:crypto';
import { unescape as decode } from 'node:querystring';
import { text } from 'node:stream/consumers';
import { UserError } from '../../system/user-error.js';
import { UsageError } from '../../terminal/subcommand.js';
import { PostgresReset } from './postgres-reset.js';
import { PostgresTool, Psql } from './psql.js';
import { applicationSettings, POSTGRES_URL } from './settings.js';

const DUMP_ARGS = ['--no-comments', '--no-subscriptions', '--lock-wait-timeout=30s'];
/** CREATE DATABASE ends autovacuum, which has no user, and waits long enough for a health check. */
const OTHER_SESSIONS = `
  SELECT format('pid %s (%s)', pid,
    concat_ws(', ', nullif(application_name, ''), 'user ' || usename, host(client_addr)))
  FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
    AND usename IS NOT NULL AND application_name <> 'pg_isready' ORDER BY pid;`;
/** TRUNCATE and DDL write only to the catalogs. Omits what ANALYZE writes, and the catalogs that the copy shares. */
const TABLE_WRITES = `
  SELECT sum(n_tup_ins + n_tup_upd + n_tup_del) FROM pg_stat_all_tables JOIN pg_class c ON c.oid = relid
  WHERE NOT relisshared AND relkind <> 't' AND c.relname NOT IN ('pg_statistic', 'pg_statistic_ext_data');`;

export class PostgresCopy {
  readonly name = `sextet_race_${randomBytes(6).toString('hex')}`;
  readonly notes: string[] = [];
  private readonly original: NodeJS.ProcessEnv;
  private readonly tools: PostgresTool[] = [];
  private session: Psql | null = null;
  private creation: Promise<unknown> | null = null;
  private isDropped = false;
  /** The SQL condition for the sessions that have connected to the original since the copy was made. */
  private newSessions = '';
  private knownCounts = { sessions: '', writes: '', tableWrites: '' };

  constructor(private readonly url: string) {
    if (!URL.canParse(url.replace(/^jdbc:/, '')) || !loginOf(url).PGDATABASE || /[?&](dbname|database|db)=/i.test(url))
      throw new UsageError('the database URL must look like postgres://user:password@localhost:5432/name');
    this.original = { PGCONNECT_TIMEOUT: '10', ...process.env, ...loginOf(url), PGCLIENTENCODING: 'UTF8' };
  }

  get originalName(): string {
    return this.original.PGDATABASE!;
  }

  async create(): Promise<void> {
    const { name, original } = this;
    const creation = this.createDatabase();
    this.creation = creation;
    const copy = { ...original, PGDATABASE: name };
    const isFilled = await creation;
    this.session = this.track(new Psql(copy));
    // A pooler may lead every name to the same database.
    if ((await this.session.query('\\set VERBOSITY terse\nSELECT current_database();')) !== name)
      throw new UserError(`A connection to ${name} reached another database. Use the address of Postgres itself.`);
    if (!isFilled) await this.restoreDump(copy).catch((error) => this.explainDump(error));
    // Neither way copies the owner, grants and settings of the database itself, such as its search_path.
    this.newSessions = await Psql.once(
      original,
      `SELECT format('ALTER DATABASE ${name} SET %I FROM CURRENT', name) FROM pg_settings
       WHERE source IN ('database', 'database user') AND context = 'user' \\gexec
       SELECT format('ALTER DATABASE ${name} OWNER TO %s', datdba::regrole) FROM pg_database
       WHERE datname = current_database() AND current_setting('is_superuser')::bool \\gexec
       SELECT format('GRANT %s ON DATABASE ${name} TO %s', privilege_type,
         coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'))
       FROM pg_database, aclexplode(datacl) WHERE datname = current_database() \\gexec
       SELECT format('datname = %L AND extract(epoch FROM backend_start) > %s',
         current_database(), extract(epoch FROM now()));`,
    );
  }

  /** Returns true if the database has its contents. A template needs no pg_dump, but must have no other session. */
  private async createDatabase(): Promise<boolean> {
    const { name, original } = this;
    const create = (clauses: string): Promise<string> =>
      Psql.once(original, `SELECT format(${clauses}) FROM pg_database WHERE datname = current_database() \\gexec`);
    const sessions = await Psql.once(original, OTHER_SESSIONS);
    if (sessions === '' && (await create(`'CREATE DATABASE ${name} TEMPLATE %I', datname`).catch(() => null)) !== null)
      return true;
    await create(`'CREATE DATABASE ${name} TEMPLATE template0 ENCODING %s LC_COLLATE %L LC_CTYPE %L',
      encoding, datcollate, datctype`);
    return false;
  }

  private async restoreDump(copy: NodeJS.ProcessEnv): Promise<void> {
    const startDump = (args: readonly string[]): PostgresTool =>
      this.track(new PostgresTool('pg_dump', [...DUMP_ARGS, ...args], this.original));
    const isSuperuser = (await this.session!.query('SHOW is_superuser;')) === 'on';
    const dump = startDump(isSuperuser ? [] : ['--no-owner', '--no-privileges']);
    const restore = this.track(new Psql(copy));
    dump.child.stdout.pipe(restore.child.stdin);
    await Promise.all([dump.ended, restore.ended]);
    if (isSuperuser) return;
    // Another role may not repeat every grant, so the grants come separately, and an error does not end them.
    const schema = startDump(['--no-owner', '--schema-only']);
    const [sql] = await Promise.all([text(schema.child.stdout), schema.ended]);
    const entries = sql.split(/^(?=-- (?:Name: |PostgreSQL database dump))/m);
    const grants = entries.filter((entry) => /^.*; Type: (DEFAULT )?ACL;/.test(entry));
    const granting = this.track(new Psql(copy));
    granting.child.stdin.end(`\\set ON_ERROR_STOP off\n${grants.join('')}`);
    await granting.ended;
    const refusal = /ERROR: +(.*)/.exec(granting.errors)?.[1];
    if (refusal !== undefined) this.notes.push(`The copy lacks grants that this role may not give: ${refusal}.`);
  }

  private async explainDump({ message }: Error): Promise<never> {
    const sessions = (await Psql.once(this.original, OTHER_SESSIONS)).split('\n');
    const others = sessions.filter((each) => each !== '' && !each.includes('(pg_dump,'));
    const advice = `The owner of ${this.originalName} needs no pg_dump while no other session is connected to it.`;
    throw new UserError(`${message}\n${advice}${others.length > 0 ? ` Close these:\n  ${others.join('\n  ')}` : ''}`);
  }

  private track<T extends PostgresTool>(tool: T): T {
    if (this.isDropped) tool.child.kill();
    this.tools.push(tool);
    return tool;
  }

  /** Leads the usual settings to the copy, so that an application does not fall back on its `.env` file. */
  variables(relayedUrl: string): NodeJS.ProcessEnv {
    const login = { ...loginOf(relayedUrl), PGDATABASE: this.name };
    const { PGHOST: HOST, PGPORT: PORT } = loginOf(relayedUrl);
    const toCopy = (url: string): string =>
      url.replace(/(\/\/(?:[^/?]*@)?)[^?]*/, (_, start) => `${start}${HOST}:${PORT}/${this.name}`);
    const variables: NodeJS.ProcessEnv = { ...login };
    for (const prefix of ['DB', 'DATABASE', 'POSTGRES'])
      for (const [suffix, value] of Object.entries({ HOST, PORT })) variables[`${prefix}_${suffix}`] = value;
    for (const key of ['DB_NAME', 'DB_DATABASE', 'DATABASE_NAME', 'POSTGRES_DB']) variables[key] = this.name;
    for (const [key, value = ''] of Object.entries({ ...applicationSettings(), DATABASE_URL: this.url })) {
      const isPostgres = POSTGRES_URL.test(value) && URL.canParse(value.replace(/^jdbc:/, ''));
      if (isPostgres && loginOf(value).PGDATABASE === this.originalName) variables[key] = toCopy(value);
    }
    return variables;
  }

  /** True if a session that is newer than the copy is connected to the original. */
  async hasOriginalNewSession(): Promise<boolean> {
    const answer = await this.session!.query(
      `SELECT bool_or(${this.newSessions}) FROM pg_stat_activity
       WHERE backend_type = 'client backend' AND application_name NOT IN ('psql', 'pg_isready');`,
    );
    return answer === 't';
  }

  /** True if the original has had both a new session and a write since `save`. Sessions count from version 14. */
  async hasOriginalChanged(): Promise<boolean> {
    const known = this.knownCounts;
    const { sessions, writes } = await this.countSessionsAndWrites();
    if (sessions === known.sessions || writes === known.writes) return false;
    // Autovacuum's writes to pg_statistic count too. Only a session of the original can tell the tables apart.
    if ((await Psql.once(this.original, TABLE_WRITES)) !== known.tableWrites) return true;
    known.writes = writes;
    return false;
  }

  private async countSessionsAndWrites(): Promise<{ sessions: string; writes: string }> {
    const name = Buffer.from(this.originalName).toString('hex');
    const row = await this.session!.query(
      `SELECT to_json(d) -> 'sessions', tup_inserted + tup_updated + tup_deleted FROM pg_stat_database d
       WHERE convert_to(datname, 'UTF8') = decode('${name}', 'hex');`,
    );
    const [sessions = '', writes = ''] = row.split('|');
    return { sessions, writes };
  }

  async save(): Promise<PostgresReset> {
    const saved = new PostgresReset(this.session!);
    // This opens a session, so it must precede their count.
    const tableWrites = await Psql.once(this.original, TABLE_WRITES);
    await saved.save();
    this.knownCounts = { ...(await this.countSessionsAndWrites()), tableWrites };
    return saved;
  }

  /** May be called while `create` runs. */
  async drop(): Promise<void> {
    this.isDropped = true;
    for (const { child } of this.tools) child.kill();
    if (((await this.creation?.catch(() => null)) ?? null) === null) return;
    const drop = (how: string): Promise<string> => Psql.once(this.original, `DROP DATABASE ${this.name} ${how};`);
    // FORCE fails if this role may not end one of the sessions, such as that of autovacuum.
    await drop('WITH (FORCE)')
      .catch(() => drop(''))
      .catch(({ message }) => {
        throw new UserError(`${message}\nTo remove the copy, run: DROP DATABASE ${this.name};`);
      });
  }
}

/** psql cannot take the URL itself, because drivers have schemes and parameters of their own. */
function loginOf(url: string): NodeJS.ProcessEnv {
  const { hostname, port, username, password, pathname, searchParams } = new URL(url.replace(/^jdbc:/, ''));
  return {
    PGHOST: hostname.replace(/[[\]]/g, ''),
    PGPORT: port || '5432',
    PGUSER: searchParams.get('user') ?? (decode(username) || process.env.PGUSER),
    PGPASSWORD: searchParams.get('password') ?? (decode(password) || process.env.PGPASSWORD),
    PGDATABASE: decode(pathname.slice(1)),
    // These would take precedence.
    PGSERVICE: undefined,
    PGHOSTADDR: undefined,
  };
}
