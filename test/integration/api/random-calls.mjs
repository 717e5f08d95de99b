/**
 * Makes random public calls of the test API on a cluster, and compares its keys with a model.
 *
 *   --seed N        the first seed. Default: 1
 *   --runs N        the number of consecutive seeds. Default: 100
 *   --steps N       the calls of one run. Default: 12
 *   --isolation I   none or process. Default: none
 *   --package DIR   another built copy of sextet
 *   --verbose       prints each call, and the nodes' views after a failure
 *
 * A seed fixes the options and the random choices. Node IDs and election delays are not seeded, so a failure may need a
 * few runs of its seed. Writes are replicated and saved before a fault, and at most one node is down or cut off, so no
 * key may be lost. A call may be refused only beside such a node, must name it, and must then succeed after its return.
 */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { setImmediate as nextIteration, setTimeout as sleep } from 'node:timers/promises';
import { parseCommandLine } from '../../../scripts/command-line.mjs';
import { printSummary } from '../../support/checks.mjs';

const text = (value) => ({ type: 'string', default: value });
const { values: flags } = parseCommandLine(import.meta.filename, {
  options: {
    seed: text('1'),
    runs: text('100'),
    steps: text('12'),
    isolation: text('none'),
    package: text(join(import.meta.dirname, '../../..')),
    verbose: { type: 'boolean' },
  },
});
const { startCluster } = createRequire(import.meta.url)(resolve(flags.package, 'lib/sextet.cjs'));

/** Only ends a hang. A cluster of processes takes 60 seconds to report that it does not settle. */
const STEP_LIMIT_MS = 150_000;
const TAGS = ['a', 'b', 'c', 'd', 'e'];
const MAX_NODES = 8;
const LIBRARY = "#!lua name=model\nredis.register_function('answer', function() return 42 end)";
const CLI_ADVICE = /sextet |--\w/;
const OUTAGES = [
  ['kill', 'restart'],
  ['pause', 'resume'],
];
const SETTINGS = [
  { compat: 'redis-7.0' },
  { compat: 'valkey-9', databases: 3 },
  { compat: 'redis-8', hasIndex: true },
  { compat: 'valkey-9', durability: 'quorum' },
  { compat: 'redis-7.0', password: 'secret', hasIndex: true },
  { compat: 'redis-8', durability: 'quorum' },
];

/** Mulberry32. */
function randomOf(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t ^= t + Math.imul(t ^ (t >>> 7), 61 | t);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

class Run {
  calls = [];
  /** The values by `database key`. */
  model = new Map();
  /** The tags whose slots may be half moved. */
  open = new Set();
  /** The node that is killed, paused or cut off, and the call that ends the fault. */
  fault = null;
  snapshots = [];
  names = new Map();
  writes = 0;

  constructor(seed) {
    this.random = randomOf(seed);
    this.setting = SETTINGS[seed % SETTINGS.length];
  }

  pick(list) {
    return list[Math.floor(this.random() * list.length)];
  }

  note(...words) {
    const nameOf = (node) => this.names.get(node) ?? this.names.set(node, `n${this.names.size}`).get(node);
    this.calls.push(words.map((word) => (typeof word === 'object' ? nameOf(word) : word)).join(' '));
    if (flags.verbose) console.log(this.calls.at(-1));
  }

  get up() {
    return this.cluster.nodes.filter((node) => node !== this.fault?.node);
  }

  get primaries() {
    return this.up.filter(({ role }) => role === 'primary');
  }

  mayRemove(node) {
    return this.cluster.nodes.length > 4 && this.primaries.some((each) => each !== node && each.slots.length > 0);
  }

  async start() {
    const { databases, hasIndex, ...options } = this.setting;
    this.cluster = await startCluster({
      ...options,
      ...(flags.isolation === 'process' ? { isolation: 'process' } : { clock: this.pick(['manual', 'real']) }),
      ...(hasIndex && { modules: ['search'] }),
      replicas: 1,
      config: {
        'cluster-node-timeout': 2000,
        'cluster-allow-replica-migration': this.pick(['yes', 'no']),
        ...(options.durability ? {} : { appendonly: 'yes', appendfsync: 'always' }),
        ...(databases && { 'cluster-databases': databases }),
      },
    });
    this.note('start', ...this.cluster.nodes);
    await this.cluster.commandAll('FUNCTION', 'LOAD', LIBRARY);
    if (hasIndex) await this.cluster.command('FT.CREATE', 'index', 'PREFIX', 1, 'doc:', 'SCHEMA', 'title', 'TEXT');
    await this.write();
    await ACTIONS.snapshot(this);
  }

  /** Sends a command to the key's owner, and follows ASK. */
  async send(database, name, key, ...args) {
    const sendTo = async (node, isAsking) => {
      if (database !== 0) await node.command('SELECT', database);
      if (isAsking) await node.command('ASKING');
      return node.command(name, key, ...args).finally(() => database === 0 || node.command('SELECT', 0));
    };
    return sendTo(this.cluster.primaryOf(key), false).catch((error) => {
      const target = this.cluster.nodes.find(({ address }) => error.message.endsWith(` ${address}`));
      if (!error.message.startsWith('ASK ') || target === undefined) throw error;
      return target === this.fault?.node ? undefined : sendTo(target, true);
    });
  }

  async write() {
    for (const tag of TAGS) {
      // An automatic failover removes the marks of a slot, and a write could then create a second copy of a key.
      const key = `{${tag}}${this.open.has(tag) ? `new${this.writes}` : this.pick([0, 1, 2])}`;
      const [database, value] = [Math.floor(this.random() * (this.setting.databases ?? 1)), String(this.writes++)];
      if (this.open.has(tag) && this.hasHiddenKeys) continue;
      if ((await this.send(database, 'SET', key, value)) === 'OK') this.model.set(`${database} ${key}`, value);
    }
  }

  async verify() {
    for (const [name, value] of this.model) {
      const [database, key] = name.split(' ');
      if (this.open.has(key[1]) && this.hasHiddenKeys) continue;
      assert.equal(await this.send(Number(database), 'GET', key), value, `the key ${key} of database ${database}`);
    }
    for (const node of this.primaries) {
      const what = `of ${this.names.get(node)}`;
      if (node.slots.length > 0 || !this.fault) {
        assert.match(String(await node.command('FUNCTION', 'LIST')), /answer/, `the functions ${what}`);
        if (this.setting.hasIndex) assert.deepEqual(await node.command('FT._LIST'), ['index'], `the indexes ${what}`);
      }
      if (this.open.size === 0) assert.doesNotMatch(await node.command('CLUSTER', 'NODES'), /\[/, `the slots ${what}`);
    }
    if (this.open.size > 0 || this.fault) return;
    const expected = [...this.model.keys()].filter((name) => name.startsWith('0 ')).map((name) => name.slice(2));
    assert.deepEqual([...(await this.cluster.keys()).keys()].sort(), expected.sort(), 'the keys of all primaries');
    for (const node of this.cluster.nodes) {
      const known = (await node.command('CLUSTER', 'NODES'))
        .split('\n')
        .filter((line) => /^\w+ \S+ (?!hand)/.test(line));
      assert.equal(known.length, this.cluster.nodes.length, `the nodes that ${this.names.get(node)} knows`);
    }
  }

  async untilReplicated() {
    const fieldOf = async (node, name) =>
      new RegExp(`^${name}:(\\w+)`, 'm').exec(await node.command('INFO', 'replication'))?.[1];
    for (const primary of this.primaries) {
      const offset = Number(await fieldOf(primary, 'master_repl_offset'));
      for (const replica of this.cluster.replicasOf(primary).filter((node) => node !== this.fault?.node))
        await this.cluster.waitFor(async () => Number(await fieldOf(replica, 'master_repl_offset')) >= offset);
    }
  }

  async recover() {
    if (this.fault === null) return;
    this.note('recover', this.fault.node);
    await this.fault.end();
    this.fault = null;
    await this.cluster.settle();
  }

  /** Makes a call. If it is refused because of the fault, ends the fault and makes the call again. */
  async call(words, make, isStillValid = () => true) {
    this.note(...words);
    try {
      return await make();
    } catch (error) {
      if (this.fault === null || !['NOT_RUNNING', 'TIMEOUT'].includes(error.code)) throw error;
      assert.ok(error.message.includes(this.fault.node.address), `the node that is down is in: ${error.message}`);
      assert.doesNotMatch(error.message, CLI_ADVICE);
      this.note('refused:', error.message.split('\n')[0]);
      await this.recover();
      return isStillValid() ? make() : undefined;
    }
  }

  moveSlot(tag, to = this.pick(this.primaries)) {
    const move = async () => {
      await this.cluster.moveSlot(tag, to);
      assert.equal(this.cluster.primaryOf(tag), to, `the owner of {${tag}}`);
      this.open.delete(tag);
    };
    return this.call(['moveSlot', tag, to], move, () => to.role === 'primary');
  }

  /** Injects a fault into a node that the cluster can do without. */
  async inject(kind, begin, end) {
    await this.recover();
    const owners = this.primaries.filter(({ slots }) => slots.length > 0);
    const isSpare = (node) => !owners.includes(node) || (owners.length > 2 && this.cluster.replicasOf(node).length > 0);
    const node = this.pick(this.up.filter(isSpare));
    if (node === undefined || this.up.length < 3) return;
    await this.untilReplicated();
    this.note(kind, node);
    this.hasHiddenKeys ||= this.open.size > 0;
    begin(node);
    this.fault = { node, end: () => end(node) };
  }
}

const ACTIONS = {
  async addNode(run) {
    if (run.cluster.nodes.length >= MAX_NODES) return;
    const replicaOf = run.random() < 0.5 ? run.pick(run.primaries) : undefined;
    const add = () => run.cluster.addNode(replicaOf && { replicaOf });
    const added = await run.call(['addNode', replicaOf ?? ''], add, () => replicaOf?.role !== 'replica');
    if (added) run.note('added', added);
  },
  async removeNode(run) {
    const node = run.fault && run.random() < 0.4 ? run.fault.node : run.pick(run.up);
    if (!run.mayRemove(node)) return;
    await run.call(['removeNode', node], () => run.cluster.removeNode(node));
    assert.ok(!run.cluster.nodes.includes(node) && !node.isRunning, 'the node is removed');
    if (node === run.fault?.node) run.fault = null;
  },
  moveSlot: (run) => run.moveSlot(run.pick(TAGS)),
  async halfMoveSlot(run) {
    const tag = run.pick(TAGS);
    const to = run.pick(run.primaries.filter((node) => node !== run.cluster.primaryOf(tag)));
    if (run.setting.durability || to === undefined) return;
    run.open.add(tag);
    const begin = () => run.cluster.halfMoveSlot(tag, to);
    await run.call(['halfMoveSlot', tag, to], begin, () => to.role === 'primary' && run.cluster.primaryOf(tag) !== to);
  },
  async failover(run) {
    const replica = run.pick(run.up.filter(({ role }) => role === 'replica'));
    const primary = run.cluster.nodes.find((node) => run.cluster.replicasOf(node).includes(replica));
    // Without `durability quorum`, only primaries with slots vote, and only those are replaced.
    if (!primary?.slots.length || primary === run.fault?.node) return;
    await run.call(['failover', replica], () => run.cluster.failover(replica));
    assert.equal(replica.role, 'primary');
  },
  /** Two opposite moves, and a new node. */
  async together(run) {
    await run.recover();
    const tags = [run.pick(TAGS), run.pick(TAGS)];
    const [first, second] = tags.map((tag) => run.cluster.primaryOf(tag));
    if (first === second || [first, second].some(({ slots }) => slots.every(({ from, to }) => from === to))) return;
    run.note('together:');
    await Promise.all([run.moveSlot(tags[0], second), run.moveSlot(tags[1], first), ACTIONS.addNode(run)]);
  },
  /** A node is down for a moment in the middle of a call. If the call fails, a second one must complete it. */
  async interrupt(run) {
    await run.recover();
    const { cluster } = run;
    const [tag, to, leaving] = [run.pick(TAGS), run.pick(run.primaries), run.pick(run.up)];
    const removes = run.random() < 0.5 && run.mayRemove(leaving);
    const victim = run.pick(removes ? run.up.filter((node) => node !== leaving) : [to, cluster.primaryOf(tag)]);
    const [[stop, resume], delay] = [run.pick(OUTAGES), Math.floor(run.random() ** 2 * 100)];
    run.note(...(removes ? ['removeNode', leaving] : ['moveSlot', tag, to]), `with ${stop} after ${delay} of`, victim);
    const call = () => (removes ? cluster.removeNode(leaving) : cluster.moveSlot(tag, to));
    const wait = flags.isolation === 'process' ? () => sleep(5) : nextIteration;
    await run.untilReplicated();
    run.hasHiddenKeys ||= run.open.size > 0;
    const ended = call().catch((error) => error);
    for (let i = 0; i < delay; i++) await wait();
    victim[stop]();
    for (let i = 0; i < 30; i++) await wait();
    await victim[resume]();
    const error = await ended;
    if (error !== undefined) run.note('failed:', error.message.split('\n')[0]);
    await cluster.settle();
    if (error === undefined) return;
    assert.equal(error.name, 'SextetError', error.stack);
    assert.doesNotMatch(error.message, CLI_ADVICE);
    if (!removes) await run.moveSlot(tag, to.role === 'primary' ? to : undefined);
    else if (cluster.nodes.includes(leaving)) await call();
  },
  kill: (run) =>
    run.inject(
      'kill',
      (node) => node.kill(),
      (node) => node.restart(),
    ),
  pause: (run) =>
    run.inject(
      'pause',
      (node) => node.pause(),
      (node) => node.resume(),
    ),
  async partition(run) {
    if (flags.isolation === 'process') return;
    const { cluster } = run;
    await run.inject(
      'partition',
      (node) => cluster.partition([node]),
      () => cluster.heal(),
    );
    await cluster.advance(run.pick([0, 1000, 8000]));
    await run.recover();
  },
  recover: (run) => run.recover(),
  async snapshot(run) {
    await run.recover();
    await ACTIONS.completeMoves(run);
    run.note('snapshot');
    const { cluster, model } = run;
    run.snapshots.push({ snapshot: await cluster.snapshot(), model: new Map(model), layout: layoutOf(cluster) });
  },
  async restore(run) {
    const { snapshot, model, layout } = run.pick(run.snapshots);
    run.note('restore');
    await run.cluster.restore(snapshot);
    Object.assign(run, { model: new Map(model), open: new Set(), fault: null, hasHiddenKeys: false });
    assert.deepEqual(layoutOf(run.cluster), layout);
  },
  async completeMoves(run) {
    while (run.open.size > 0) await run.moveSlot([...run.open][0]);
    run.hasHiddenKeys = false;
  },
};
const WEIGHTED = [...Object.keys(ACTIONS), 'addNode', 'removeNode', 'removeNode', 'halfMoveSlot', 'kill', 'interrupt'];

function layoutOf({ nodes }) {
  return nodes.map(({ id, role, slots }) => ({ id, role, slots }));
}

async function withLimit(work) {
  let timer;
  const limit = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error('the call hangs')), STEP_LIMIT_MS);
  });
  await Promise.race([work(), limit]).finally(() => clearTimeout(timer));
}

async function perform(run) {
  await withLimit(() => run.start());
  const names = Array.from({ length: Number(flags.steps) }, () => run.pick(WEIGHTED));
  for (const name of [...names, 'recover', 'completeMoves']) {
    await withLimit(async () => {
      await ACTIONS[name](run);
      // The next call finds a primary that has just gone down, or its successor.
      if (['kill', 'pause'].includes(name) && run.random() < 0.3) await ACTIONS[run.pick(['addNode', 'restore'])](run);
      if (run.fault) await run.cluster.settle();
      await run.verify();
      await run.write();
    });
  }
}

let failed = 0;
for (let seed = Number(flags.seed); seed < Number(flags.seed) + Number(flags.runs); seed++) {
  const run = new Run(seed);
  try {
    await perform(run);
  } catch (error) {
    failed++;
    console.log(`FAILED --seed ${seed} --runs 1 --steps ${flags.steps} --isolation ${flags.isolation}`);
    console.log(`${JSON.stringify(run.setting)}\n${run.calls.join('; ')}\n${error.code}: ${error.message}\n`);
    for (const node of flags.verbose ? (run.cluster?.nodes ?? []) : [])
      if (node.state !== 'down') console.log(await node.command('CLUSTER', 'NODES'));
  }
  await run.cluster?.close();
}
printSummary(Number(flags.runs) - failed, failed);
