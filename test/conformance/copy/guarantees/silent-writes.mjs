/**
 * Guarantee 5: runs every write command of a server, and finds those that change a key without an event for it.
 * SILENT_COMMANDS in src/copy/core/audit.ts must lead to an audit that covers each such change.
 */
import assert from 'node:assert/strict';
import { parseInfo } from '../../../../src/parsers/info.ts';
import { activityOf, silentScopesOf } from '../../../../src/copy/core/audit.ts';
import { ReplyError } from '../../../support/resp.mjs';
import { LIBRARY } from '../data.mjs';

const commandsOf = (text) => text.trim().split(/\s*[;\n]\s*/);

/** The data before each sample. A server skips the commands that it lacks. */
export const SETUP = commandsOf(`
  FLUSHALL; FUNCTION FLUSH; FUNCTION LOAD $library; SET s 10; SET volatile 1 EX 9999; RPUSH l a b c; SADD t a b c
  SADD u a; HSET h a 1 b 2; HSET e a 1 b 2; HEXPIRE e 9999 FIELDS 1 a; ZADD z 1 a 2 b 3 c; GEOADD g 13 38 a; PFADD p a
  XADD x 1 f v; XADD x 2 f v; XADD x 3 f v; XGROUP CREATE x g 0; XGROUP CREATECONSUMER x g d
  XREADGROUP GROUP g c COUNT 2 STREAMS x >; XADD y 1 f v; XGROUP CREATE y g 0; XREADGROUP GROUP g c STREAMS y >
  XDEL y 1
  JSON.SET j $ {"n":2,"s":"a","b":true,"a":[1,2,3]}; BF.ADD bf a; CF.ADD cf a; CMS.INITBYDIM cms 9 2
  CMS.INITBYDIM cms2 9 2; CMS.INCRBY cms2 a 1; TOPK.RESERVE top 2; TDIGEST.CREATE td; TDIGEST.ADD td 1
  VADD v VALUES 2 1 2 a; VADD v VALUES 2 2 1 b; ARSET ar 0 a b c`);

/** Each sample changes data. `n` is a key that does not exist. */
export const SAMPLES = commandsOf(`
  APPEND s a; DECR s; DECRBY s 2; INCR s; INCRBY s 2; INCRBYFLOAT s 1.5; GETDEL s; GETEX s EX 99; GETEX volatile PERSIST
  GETEX s PXAT 1; GETSET s a; SET s a; SET s a PXAT 1; SETEX s 99 a; PSETEX s 99999 a; SETNX n a; MSET s a n b
  MSETNX n a
  SETRANGE s 1 a; SETBIT s 0 1; SETBIT s 99 0; BITOP NOT n s; BITOP AND s n n; BITFIELD s SET u8 0 1
  BITFIELD s SET u8 99 0
  BITFIELD s OVERFLOW FAIL INCRBY u2 99 9; BITFIELD n OVERFLOW FAIL INCRBY u2 0 9
  MSETEX 1 s a EX 99; DELIFEQ s 10; DELEX s; INCREX s
  PFADD p b; PFADD n; PFMERGE n p; PFDEBUG TODENSE p; PFDEBUG GETREG p
  DEL s; UNLINK s; COPY s n; COPY s n DB 1; MOVE s 1; RENAME s l; RENAMENX s n; PERSIST volatile; EXPIRE s 99
  EXPIRE s -1
  PEXPIRE s 99999; EXPIREAT s 4000000000; PEXPIREAT s 1; RESTORE n 0 $dump; RESTORE l 1 $dump ABSTTL REPLACE
  RESTORE-ASKING n 0 $dump; MIGRATE 127.0.0.1 $other s 0 60000 REPLACE; SORT l ALPHA STORE n; SORT n STORE l
  FLUSHALL; FLUSHDB; SWAPDB 0 1; FUNCTION DELETE sample; FUNCTION FLUSH; FUNCTION LOAD $another
  FUNCTION RESTORE $functions FLUSH
  LPUSH l a; RPUSH l a; LPUSHX l a; RPUSHX l a; LPOP l; RPOP l 9; LINSERT l BEFORE a b; LSET l 0 z; LREM l 0 a
  LTRIM l 1 1
  LMOVE l n LEFT LEFT; RPOPLPUSH l l; LMPOP 1 l LEFT; BLPOP l 1; BRPOP l 1; BLMOVE l n LEFT LEFT 1; BRPOPLPUSH l n 1
  BLMPOP 1 1 l LEFT
  SADD t d; SREM t a; SPOP t; SPOP t 9; SMOVE t n a; SMOVE t u a; SDIFFSTORE n t u; SINTERSTORE t n; SUNIONSTORE n t
  HSET h c 1; HMSET h a 2; HSETNX h c 1; HDEL h a; HINCRBY h a 1; HINCRBYFLOAT h a 1.5; HEXPIRE h 99 FIELDS 1 a
  HPEXPIRE h 0 FIELDS 1 a; HEXPIREAT h 1 FIELDS 2 a b; HPEXPIREAT e 4000000000000 FIELDS 1 a; HPERSIST e FIELDS 1 a
  HGETDEL h FIELDS 1 a; HGETEX h EX 99 FIELDS 1 a; HGETEX e PERSIST FIELDS 1 a; HGETEX h PXAT 1 FIELDS 1 a
  HSETEX h EX 99 FIELDS 1 a 2; HSETEX h PXAT 1 FIELDS 1 a 2
  ZADD z 9 a; ZINCRBY z 1 a; ZREM z a; ZPOPMIN z; ZPOPMAX z; ZMPOP 1 z MIN; BZPOPMIN z 1; BZPOPMAX z 1; BZMPOP 1 1 z MIN
  ZREMRANGEBYRANK z 0 0; ZREMRANGEBYSCORE z 0 1; ZREMRANGEBYLEX z - +; ZUNIONSTORE n 1 z; ZINTERSTORE z 1 n
  ZDIFFSTORE n 1 z; ZRANGESTORE n z 0 1; ZRANGESTORE z n 0 1; GEOADD g 14 38 b; GEORADIUS g 13 38 9 km STORE n
  GEORADIUS n 13 38 9 km STORE z; GEORADIUSBYMEMBER g a 9 km STORE n; GEOSEARCHSTORE n g FROMMEMBER a BYRADIUS 9 km
  XADD x 4 f v; XDEL x 1; XTRIM x MAXLEN 1; XSETID x 9; XGROUP CREATE x h 0; XGROUP CREATE n g 0 MKSTREAM
  XGROUP SETID x g 0; XGROUP DESTROY x g; XGROUP CREATECONSUMER x g e; XGROUP DELCONSUMER x g c; XACK x g 1
  XREADGROUP GROUP g c STREAMS x >; XREADGROUP GROUP g c NOACK STREAMS x >; XCLAIM x g d 0 1; XAUTOCLAIM x g d 0 0
  XACKDEL x g IDS 1 1; XACKDEL y g IDS 1 1; XDELEX x IDS 1 1; XDELEX y DELREF IDS 1 1; XNACK x g FAIL IDS 1 1
  XCFGSET x IDMP-MAXSIZE 2; XIDMPRECORD x p i 1-0
  JSON.SET j $.n 3; JSON.SET n $ 1; JSON.MSET j $.n 3 n $ 1; JSON.MERGE j $ {"n":null}; JSON.DEL j $.n; JSON.DEL j
  JSON.FORGET j $.n; JSON.CLEAR j $.a; JSON.TOGGLE j $.b; JSON.STRAPPEND j $.s "b"; JSON.NUMINCRBY j $.n 1
  JSON.NUMMULTBY j $.n 2; JSON.NUMPOWBY j $.n 2; JSON.ARRAPPEND j $.a 1; JSON.ARRINSERT j $.a 0 1; JSON.ARRPOP j $.a
  JSON.ARRTRIM j $.a 0 0; JSON.CLEAR j .a; JSON.TOGGLE j .b; JSON.ARRPOP j .a; JSON.NUMINCRBY j .n 1
  BF.ADD bf b; BF.MADD bf b; BF.INSERT bf ITEMS b; BF.RESERVE n 0.1 9; CF.ADD cf b; CF.ADDNX cf b; CF.DEL cf a
  CF.INSERT cf ITEMS b; CF.INSERTNX cf ITEMS b; CF.RESERVE n 9; CMS.INCRBY cms a 1; CMS.INITBYDIM n 9 2
  CMS.INITBYPROB n 0.1 0.1; CMS.MERGE cms 1 cms2; TOPK.ADD top a; TOPK.INCRBY top a 2; TOPK.RESERVE n 2
  TDIGEST.ADD td 2; TDIGEST.CREATE n; TDIGEST.MERGE n 1 td; TDIGEST.RESET td
  VADD v VALUES 2 3 3 c; VREM v a; VSETATTR v a {"a":1}
  ARSET ar 0 z; ARMSET ar 1 z; ARDEL ar 0; ARDELRANGE ar 0 1; ARINSERT ar z; ARRING ar 2 z; ARSEEK ar 7`);

/** These need a cluster, a chunk of another filter or a filter that has grown, or only have the flag `write`. */
const WITHOUT_SAMPLE = 'cluster|flushslot trimslots sflush bf.loadchunk cf.loadchunk cf.compact topk.count'.split(' ');
/**
 * Changes that the server itself does not count: the padding of a BITFIELD whose every write overflows, and the removal
 * of the references to an entry that was deleted earlier.
 */
export const UNCOUNTED = /^(BITFIELD . OVERFLOW FAIL|XDELEX y DELREF)/;
const WITH_EVENTS = ['string', 'list', 'set', 'zset', 'hash', 'ReJSON-RL'];

/** Maps `database:key` and `functions` to a type and a text that changes with the content. */
async function contentOf(client) {
  const content = new Map([['functions', { text: String(await client.callRaw('FUNCTION', 'LIST', 'WITHCODE')) }]]);
  for (const database of [1, 0]) {
    await client.call('SELECT', database);
    const read = async (key) => {
      const frames = await client.pipeline(['TYPE', 'DUMP', 'PEXPIRETIME'].map((name) => [name, key]));
      content.set(`${database}:${key}`, {
        type: String(frames[0]).slice(1, -2),
        text: Buffer.concat(frames).toString('hex'),
      });
    };
    await Promise.all((await client.call('KEYS', '*')).map(read));
  }
  return content;
}

/** Returns the keys that have had an event since the last call. */
async function takeEvents(subscriber) {
  subscriber.send('PING');
  const keys = new Set();
  for (let reply = await subscriber.read(); reply[0] === 'pmessage'; reply = await subscriber.read())
    keys.add(`${/@(\d+)/.exec(reply[2])[1]}:${reply[3]}`);
  return keys;
}

/** The scopes of which one must be audited. `now` is undefined for a deleted key. */
function scopesFor(name, now) {
  if (name === 'functions') return ['functions'];
  if (now === undefined) return ['deleted'];
  return WITH_EVENTS.includes(now.type) ? ['values'] : ['values', now.type === 'stream' ? 'streams' : 'modules'];
}

async function payload(client, ...args) {
  const frame = await client.callRaw(...args);
  return frame.subarray(frame.indexOf('\n') + 1, -2);
}

export const SILENT_WRITES = {
  async '5-silent-writes'(t) {
    const modules = ['real', 'ours'].includes(t.kind) ? ['json', 'bloom'] : [];
    const [server, other] = await Promise.all([t.server({ 'notify-keyspace-events': 'EA' }, { modules }), t.server()]);
    const [client, subscriber] = await Promise.all([t.connect(server), t.connect(server)]);
    await client.call('SET', 's', 'dumped');
    const values = {
      $library: LIBRARY,
      $another: LIBRARY.replace('sample', 'another').replace('one', 'two'),
      $functions: await payload(client, 'FUNCTION', 'DUMP'),
      $dump: await payload(client, 'DUMP', 's'),
      $other: other.port,
    };
    const argsOf = (line) => line.split(' ').map((word) => values[word] ?? word);
    const activity = async () => activityOf('', parseInfo(await client.call('INFO', 'everything')), true, 0);
    await subscriber.call('PSUBSCRIBE', '__keyevent@*__:*');

    const untried = new Set(
      (await client.call('COMMAND'))
        .flatMap((command) => [command, ...command[9]])
        .filter(([name, , flags]) => flags.includes('write') && !WITHOUT_SAMPLE.includes(name))
        .map(([name]) => name.toLowerCase()),
    );
    const [silent, missed] = [new Set(), []];
    for (const sample of SAMPLES) {
      const words = sample.toLowerCase().split(' ');
      await client.pipeline(SETUP.map(argsOf));
      const [before, earlier] = [await contentOf(client), await activity()];
      await takeEvents(subscriber);
      const reply = await client.tryCall(...argsOf(sample));
      if (reply instanceof ReplyError && /unknown command/.test(reply.message)) continue;
      assert.ok(!(reply instanceof ReplyError), `${sample}: ${reply?.message}`);
      const later = await activity();
      const scopes = silentScopesOf(earlier, later);
      const [after, events] = [await contentOf(client), await takeEvents(subscriber)];
      const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
        (name) => before.get(name)?.text !== after.get(name)?.text,
      );
      if (changed.length > 0) for (const name of [words[0], `${words[0]}|${words[1]}`]) untried.delete(name);
      for (const name of changed.filter((one) => !events.has(one))) {
        silent.add(words[0]);
        const isAudited = scopesFor(name, after.get(name)).some((scope) => scopes.includes(scope));
        if (!isAudited && !(UNCOUNTED.test(sample) && later.changes === earlier.changes)) missed.push(sample);
      }
    }
    console.log(`       without an event: ${[...silent].join(' ')}`);
    assert.deepEqual({ missed, untried: [...untried] }, { missed: [], untried: [] });
  },
};
