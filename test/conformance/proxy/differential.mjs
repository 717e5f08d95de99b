/**
 * Sends the commands that the proxy parses or combines itself through the proxy and to one real standalone server, and
 * compares the replies: `node test/conformance/proxy/differential.mjs`. The sessions of sessions.mjs run as they are in
 * RESP2 and RESP3, then with each integer argument at the limits of its range, and then with malformed copies of their
 * commands in between.
 *
 *    --profile redis-8   a profile, a list of them, or all
 *    --server real       the nodes are the profile's real server instead of sextet
 *    --rounds 20         the number of passes with malformed commands
 *    --seed 1
 *    --shard 2/8         tries only that share of the limits
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { chosenRows } from '../../mutation/exchange.mjs';
import { printSummary } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { decodeTagged, encode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { finish } from '../../support/harness.mjs';
import { FIXTURE, JUNK, LIMITS, SESSIONS } from './sessions.mjs';
import { profilesOf, startProxiedCluster } from './stage.mjs';

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: 'all' },
    server: { type: 'string', default: 'ours' },
    rounds: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    shard: { type: 'string', default: '1/1' },
  },
});

const limits = chosenRows(LIMITS, ['--shard', options.shard]);
const REPLY_LIMIT_MS = 20_000;
const CONSTANTS = {
  "''": '',
  $SHA: '', // the digest of `return(1)`
  $LIBRARY: "#!lua name=lib\nredis.register_function('one', function() return 1 end)",
};
const CLEAN_UP = `CONFIG SET requirepass '' slowlog-log-slower-than -1; ACL DELUSER u; ACL LOG RESET; SLOWLOG RESET
  SCRIPT FLUSH; FUNCTION FLUSH; FLUSHALL`;
/** The refusals that docs/operate/PROXY.md lists. The standalone server must not run such a command either. */
const DOCUMENTED =
  /^-(CROSSSLOT|ERR (DB index is out of range: a cluster|DB .* 0 and 0$|.* through the proxy|WAITAOF cannot cover))/;
/** A malformed form of these could block forever, lock the test out, get several replies or be refused in MULTI. */
const NEVER_MALFORMED = new RegExp(
  '^(config|acl setuser|blpop|xread|client reply|[ps]?(un)?subscribe|reset|' +
    'multi|exec|discard|incr|lpush|watch s|select 0$)',
  'i',
);
/**
 * Faults of the real servers. The newer ones accept a name with a NUL byte (docs/reference/PROFILES.md). Valkey copies
 * a line break into an error of FUNCTION LIST, which breaks the connection's framing.
 */
const MISHANDLED = /(setname|lib-name|lib-ver) a\0b|^function list a\r\nb/i;

const totals = { passed: 0, failed: 0 };
const reported = new Set();
let state = Number(options.seed);

function randomBelow(n) {
  state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
  return (state >>> 8) % n;
}

function commandsOf(session) {
  return session.split(/;\s*|\n\s*/).map((command) => command.split(' '));
}

function mayBlock(args) {
  return /^wait/i.test(args[0]) && args.at(-1) !== '1' && args.slice(1, -1).some((arg) => /^[1-9]/.test(arg));
}

function atLimits(command) {
  const places = [...command.keys()].filter((at) => /^(-?\d+|\$ID|\$OTHER)$/.test(command[at]));
  return places.flatMap((at) => limits.map((limit) => command.with(at, limit))).filter((args) => !mayBlock(args));
}

function malformed(command) {
  const args = [...command];
  const at = 1 + randomBelow(args.length);
  const junk = JUNK[randomBelow(JUNK.length)];
  args.splice(at, ...[[1], [1, junk], [0, junk], [args.length]][randomBelow(4)]);
  // Small IDs name different clients on the two sides.
  const namesClient = /^(2:)?client (list|kill|tracking)/i.test(args.join(' ')) && /^[12]$/.test(junk);
  return mayBlock(args) || namesClient || MISHANDLED.test(args.join(' ')) ? command.slice(0, 1) : args;
}

const items = (reply) => reply.slice(1);
const sorted = (reply) => [reply[0], ...items(reply).sort()];
const shapeOf = (reply) => (Array.isArray(reply) ? [reply[0], ...items(reply).map(shapeOf)] : reply[0]);
const pairsOf = (reply) => items(reply).flatMap((name, i, all) => (i % 2 === 0 ? [[name, all[i + 1]]] : []));
const fieldsOf = (reply, pattern) => [reply[0], ...pairsOf(reply).filter(([name]) => pattern.test(name))];
const clientsIn = (reply) => [reply[0], (reply.match(/ name=\S*/g) ?? []).sort()];
const histogramsIn = (reply) => pairsOf(reply).map(([name, it]) => [name, fieldsOf(it, /calls/), it[4][0]]);
const inAnyOrder = (reply) => (Array.isArray(reply) ? [reply[0], ...items(reply).map(inAnyOrder).sort()] : reply);

/** Removes what differs between any two servers, such as IDs, times and the order of a hash table. */
const NORMAL_FORMS = [
  [/^(keys|sunion|sinter|sdiff|pubsub (shard)?channels)( |$)/, sorted],
  // A cursor that no server has returned selects arbitrary keys.
  [/^scan -?0*[1-9]/, ([type]) => type],
  [/^role/, shapeOf],
  [/^hello/, (reply) => [reply.length, fieldsOf(reply, /^\$(server|version|proto|mode|role)$/)]],
  [/^client (id|getredir)/, (reply) => reply.replace(/[1-9]\d*/, 'N')],
  [/^client (list|info)/, clientsIn],
  [/^client trackinginfo/, (reply) => JSON.stringify(reply).replace(/":[1-9]\d*"/, 'N')],
  [/^acl log/, (reply) => items(reply).map((it) => fieldsOf(it, /^\$(reason|context|object|username)$/))],
  // Each node logs a command that runs on all of them, so only short replies have the same length.
  [
    /^(slowlog|commandlog) get/,
    (reply) =>
      items(reply)
        .slice(0, 3)
        .map((entry) => entry.map((field) => shapeOf(field)[0])),
  ],
  // The nodes count what they run, which includes the proxy's own requests and a call per node for CONFIG RESETSTAT.
  [/^latency histogram$/, (reply) => histogramsIn(reply).filter(([name]) => name === '$strlen')],
  [/^latency histogram /, histogramsIn],
  [/^memory stats/, (reply) => fieldsOf(reply, /^\$keys.count$/)],
  [/^info/, (reply) => reply.match(/^db0:keys=\d+,expires=\d+/m)?.[0]],
  [/^function (list|stats)/, inAnyOrder],
];

function normalFormOf(args, frame) {
  const reply = decodeTagged(frame);
  const form = NORMAL_FORMS.find(([pattern]) => pattern.test(args.join(' ').toLowerCase()))?.[1];
  return form === undefined || /^[-+]/.test(frame.toString('latin1', 0, 1)) ? reply : form(reply);
}

/** Returns all keys of a scan. Where its first call stops depends on the order of a hash table. */
async function finishScan(client, words, [type, cursor, keys]) {
  if (cursor === '$0') return [type, sorted(keys)];
  client.write(encode(...words.with(1, cursor.slice(1))));
  const [, rest] = await finishScan(client, words, decodeTagged(await client.readFrame()));
  return [type, sorted([...new Set([...keys, ...items(rest)])])];
}

/** Two connections to the proxy or to the standalone server. */
class Side {
  static async open(server, resp) {
    const side = new Side();
    side.clients = [];
    for (const name of ['$ID', '$OTHER']) {
      const client = await server.connect({ timeoutMs: REPLY_LIMIT_MS });
      side.clients.push(client);
      side[name] = String(await client.call('CLIENT', 'ID'));
      await client.call('HELLO', resp);
    }
    return side;
  }

  async run([first, ...rest]) {
    const client = this.clients[first.startsWith('2:') ? 1 : 0];
    const args = [first.replace('2:', ''), ...rest.map((arg) => (/^\$(ID|OTHER)$/.test(arg) ? this[arg] : arg))];
    const words = args.map((arg) => (Object.hasOwn(CONSTANTS, arg) ? CONSTANTS[arg] : arg));
    client.write(encode(...words));
    const frame = await client.readFrame().catch((error) => Buffer.from(`-no reply: ${error.message}\r\n`));
    // An error may quote an ID.
    if (frame[0] === 0x2d) return decodeTagged(frame).replace(new RegExp(`'(${this.$ID}|${this.$OTHER})'`, 'g'), 'ID');
    if (/^scan (?!-?0*[1-9])/i.test(args.join(' '))) return finishScan(client, words, decodeTagged(frame));
    // A malformed SET can leave a second key to choose from.
    if (first === 'RANDOMKEY' && /^\$\d/.test(frame)) return client.call('EXISTS', decodeTagged(frame).slice(1));
    return normalFormOf(args, frame);
  }
}

async function runSession(label, servers, admins, resp, commands) {
  for (const admin of admins) {
    for (const command of commandsOf(`${CLEAN_UP}; ${FIXTURE}`))
      await admin.call(...command.map((it) => CONSTANTS[it] ?? it));
    await until(async () => (await admin.call('CLIENT', 'LIST')).trim().split('\n').length === 1);
    await until(async () => (await admin.call('PUBSUB', 'CHANNELS')).length === 0);
  }
  const [proxied, standalone] = await Promise.all(servers.map((server) => Side.open(server, resp)));
  for (const [i, command] of commands.entries()) {
    // sextet has CLIENT SETINFO in every profile.
    if (label === 'redis-7.0' && options.server === 'ours' && command[1] === 'SETINFO') continue;
    const actual = await proxied.run(command);
    if (commands.isMalformed?.[i] && DOCUMENTED.test(actual)) continue;
    const expected = await standalone.run(command);
    const isSame = isDeepStrictEqual(actual, expected);
    totals[isSame ? 'passed' : 'failed']++;
    const title = `${label}: ${JSON.stringify(command.join(' '))}`;
    if (isSame || reported.has(title)) continue;
    reported.add(title);
    const show = (reply) => JSON.stringify(reply)?.slice(0, 400);
    console.log(`${title} in RESP${resp}\n  proxy:  ${show(actual)}\n  server: ${show(expected)}`);
  }
  for (const client of [...proxied.clients, ...standalone.clients]) client.close();
}

/** Puts the variants of each command before it. */
function withVariants(commands, variantsOf) {
  const mixed = commands.flatMap((command) =>
    NEVER_MALFORMED.test(command.join(' ')) ? [command] : [...variantsOf(command), command],
  );
  return Object.assign(mixed, { isMalformed: mixed.map((command) => !commands.includes(command)) });
}

async function compareProfile(profile) {
  const servers = await Promise.all([
    startProxiedCluster({ profile, server: options.server, threads: 2 }),
    startServer({ kind: REFERENCE_OF[profile] }),
  ]);
  const admins = await Promise.all(servers.map((server) => server.connect()));
  CONSTANTS.$SHA = await admins[1].call('SCRIPT', 'LOAD', 'return(1)');
  const runAll = async (resp, variantsOf) => {
    for (const commands of SESSIONS.map(commandsOf))
      await runSession(profile, servers, admins, resp, withVariants(commands, variantsOf));
  };
  for (const resp of [2, 3]) await runAll(resp, () => []);
  await runAll(2, atLimits);
  for (let round = 0; round < Number(options.rounds); round++)
    await runAll(2 + (round & 1), (command) => [malformed(command)]);
  for (const admin of admins) admin.close();
  await stopAll();
}

await finish(async () => {
  for (const profile of profilesOf(options.profile)) await compareProfile(profile);
  printSummary(totals.passed, totals.failed);
}, stopAll);
