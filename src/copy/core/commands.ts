/**
 * Every command that a copy can send, with its probe and with what a refusal means. The preflight probes these rows,
 * the plan is refused if one of the needed commands is, and the simulation fails if a command has no row.
 *
 * A probe has the right number of arguments, because a server checks that before the ACL. KEY stands for an unused key,
 * and BAD for an invalid argument.
 */

/** The start of the temporary name under which a large value is built in the target. */
export const STAGED_PREFIX = 'sextet-copy-in-progress:';
/** The row for an ACL whose key patterns exclude those names. */
export const STAGING = `the keys ${STAGED_PREFIX}*`;
export const EVENT_PATTERN = '__keyevent@*__:*';

/** What decides which commands a run needs. */
export interface RunTraits {
  readonly scans: boolean;
  readonly follows: boolean;
  /** True if changed keys are read again, and false for a single copy and if commands are passed on. */
  readonly mirrors: boolean;
  readonly cutsOver: boolean;
  readonly passesCommands: boolean;
  readonly filtersTypes: boolean;
  readonly flushesTarget: boolean;
  readonly lacksRestore: boolean;
}

export interface CommandUse {
  readonly probe: string;
  /** If this is false, a refusal costs only the keys, libraries or indexes that need the command. Each is reported. */
  readonly isNeeded: (run: RunTraits) => boolean;
  /** True if the probe would change data unless it stays in a transaction that is never executed. */
  readonly isUnsafe?: boolean;
}

type Need = CommandUse['isNeeded'];

const always: Need = () => true;
const perItem: Need = () => false;
const dumps: Need = ({ scans, mirrors }) => scans || mirrors;
const compares: Need = ({ cutsOver, scans, mirrors }) => cutsOver || (scans && mirrors);
/** After a flush, it is too late to find out that some values cannot be written. */
const flushes: Need = ({ flushesTarget }) => flushesTarget;
const builds: Need = (run) => flushes(run) && !run.passesCommands;
const passes: Need = (run) => flushes(run) && run.passesCommands;
const stages: Need = (run) => flushes(run) || run.lacksRestore;
const replaces: Need = (run) => stages(run) || run.mirrors;
const transacts: Need = (run) => replaces(run) || run.passesCommands;

// biome-ignore format: a table
export const SOURCE_COMMANDS: Readonly<Record<string, CommandUse>> = {
  SCAN:        { probe: 'SCAN BAD',        isNeeded: ({ scans, cutsOver }) => scans || cutsOver },
  DUMP:        { probe: 'DUMP KEY',        isNeeded: dumps },
  PEXPIRETIME: { probe: 'PEXPIRETIME KEY', isNeeded: dumps },
  PTTL:        { probe: 'PTTL KEY',        isNeeded: dumps },
  TIME:        { probe: 'TIME',            isNeeded: dumps },
  MULTI:       { probe: 'MULTI',           isNeeded: dumps },
  EXEC:        { probe: 'EXEC',            isNeeded: dumps },
  TYPE:        { probe: 'TYPE KEY',        isNeeded: (run) => dumps(run) && run.filtersTypes },
  EXISTS:      { probe: 'EXISTS KEY',      isNeeded: ({ mirrors }) => mirrors },
  PSUBSCRIBE:  { probe: `PSUBSCRIBE ${EVENT_PATTERN}`, isNeeded: ({ follows, scans }) => follows && scans },
};

// biome-ignore format: a table
export const TARGET_COMMANDS: Readonly<Record<string, CommandUse>> = {
  SET:               { probe: 'SET KEY x BAD',                 isNeeded: always },
  FLUSHALL:          { probe: 'FLUSHALL BAD',                  isNeeded: flushes, isUnsafe: true },
  RESTORE:           { probe: 'RESTORE KEY BAD x',             isNeeded: flushes },
  UNLINK:            { probe: 'UNLINK KEY',                    isNeeded: replaces },
  EXISTS:            { probe: 'EXISTS KEY',                    isNeeded: replaces },
  MULTI:             { probe: 'MULTI',                         isNeeded: transacts },
  EXEC:              { probe: 'EXEC',                          isNeeded: transacts },
  ASKING:            { probe: 'ASKING',                        isNeeded: flushes },
  SELECT:            { probe: 'SELECT BAD',                    isNeeded: perItem },
  [STAGING]:         { probe: `SET ${STAGED_PREFIX}{1} x BAD`, isNeeded: stages },
  RENAMENX:          { probe: 'RENAMENX KEY KEY',              isNeeded: builds },
  HMSET:             { probe: 'HMSET KEY x x BAD',             isNeeded: builds },
  APPEND:            { probe: 'APPEND KEY x',                  isNeeded: flushes, isUnsafe: true },
  RPUSH:             { probe: 'RPUSH KEY x',                   isNeeded: flushes, isUnsafe: true },
  SADD:              { probe: 'SADD KEY x',                    isNeeded: flushes, isUnsafe: true },
  ZADD:              { probe: 'ZADD KEY BAD x',                isNeeded: flushes },
  XADD:              { probe: 'XADD KEY BAD x x',              isNeeded: flushes },
  XSETID:            { probe: 'XSETID KEY BAD',                isNeeded: flushes },
  PEXPIREAT:         { probe: 'PEXPIREAT KEY BAD',             isNeeded: flushes },
  HPEXPIREAT:        { probe: 'HPEXPIREAT KEY BAD FIELDS 1 x', isNeeded: flushes },
  HSET:              { probe: 'HSET KEY x x BAD',              isNeeded: passes },
  DEL:               { probe: 'DEL KEY',                       isNeeded: passes },
  XCLAIM:            { probe: 'XCLAIM KEY x x BAD 0',          isNeeded: passes },
  'XGROUP CREATE':   { probe: 'XGROUP CREATE KEY x BAD',       isNeeded: passes },
  SCAN:              { probe: 'SCAN BAD',                      isNeeded: ({ mirrors }) => mirrors },
  TYPE:              { probe: 'TYPE KEY',                      isNeeded: (run) => run.mirrors && run.filtersTypes },
  DUMP:              { probe: 'DUMP KEY',                      isNeeded: compares },
  PEXPIRETIME:       { probe: 'PEXPIRETIME KEY',               isNeeded: compares },
  PTTL:              { probe: 'PTTL KEY',                      isNeeded: compares },
  TIME:              { probe: 'TIME',                          isNeeded: compares },
  'FUNCTION LIST':   { probe: 'FUNCTION LIST BAD',             isNeeded: perItem },
  'FUNCTION LOAD':   { probe: 'FUNCTION LOAD BAD',             isNeeded: perItem },
  'FUNCTION DELETE': { probe: 'FUNCTION DELETE KEY',           isNeeded: perItem },
  'FT.CREATE':       { probe: 'FT.CREATE KEY BAD x x x',       isNeeded: perItem },
  'FT.DROPINDEX':    { probe: 'FT.DROPINDEX KEY',              isNeeded: perItem },
  'FT.SYNUPDATE':    { probe: 'FT.SYNUPDATE KEY x x',          isNeeded: perItem },
  'FT.ALIASADD':     { probe: 'FT.ALIASADD KEY KEY',           isNeeded: perItem },
  'FT.DICTADD':      { probe: 'FT.DICTADD KEY x',              isNeeded: perItem, isUnsafe: true },
  'FT.DICTDEL':      { probe: 'FT.DICTDEL KEY x',              isNeeded: perItem },
  'TS.INFO':         { probe: 'TS.INFO KEY',                   isNeeded: perItem },
  'TS.GET':          { probe: 'TS.GET KEY',                    isNeeded: perItem },
  'TS.DEL':          { probe: 'TS.DEL KEY BAD BAD',            isNeeded: perItem },
  'TS.ADD':          { probe: 'TS.ADD KEY BAD BAD',            isNeeded: perItem },
  'TS.CREATERULE':   { probe: 'TS.CREATERULE KEY KEY AGGREGATION BAD BAD', isNeeded: perItem },
  'TS.DELETERULE':   { probe: 'TS.DELETERULE KEY KEY',         isNeeded: perItem },
};

/** The commands without a probe. The first phase sends them itself, or the copy can do without them. */
export const UNPROBED_COMMANDS = {
  both: 'AUTH PING INFO CLIENT CLUSTER COMMAND CONFIG DBSIZE SELECT READONLY ASKING SCAN FT._DUMP FT.INFO',
  source: 'PSYNC REPLCONF SUBSCRIBE PUBSUB FUNCTION TS.INFO XINFO',
  target: 'PUBLISH GETBIT WAIT MSET MSETNX',
};

/** Returns the first command of a table that a run needs and a side refuses. */
export function firstMissing(
  table: Readonly<Record<string, CommandUse>>,
  run: RunTraits,
  refused: ReadonlyMap<string, string>,
): string | undefined {
  return Object.keys(table).find((name) => refused.has(name) && table[name]?.isNeeded(run));
}
