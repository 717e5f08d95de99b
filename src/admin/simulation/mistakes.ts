/**
 * The states that an operator overlooks before an operation. The operation may succeed in spite of one, if the result
 * is right. Otherwise it must change nothing and name the cause, and must succeed after the cure.
 */
import type { Random } from '../../sim/random.js';
import type { Machine } from '../../sim/simulation/machine.js';
import { ask } from '../../copy/simulation/side.js';
import { APP_USER, LIBRARY, type Operation, PROMISES, type World } from './world.js';

export interface Mistake {
  readonly text: string;
  /** What the message of a failure must contain. Null if the operation has no reason to fail. */
  readonly cause: RegExp | null;
  /** True if no check can tell beforehand whether the operation will succeed. */
  readonly mayStop?: boolean;
  /** Checks the result of a run that has succeeded before the cure. */
  verify?(): void;
  cure(): unknown;
}

interface Occasion {
  readonly world: World;
  readonly operation: Operation;
  readonly random: Random;
}

interface MistakeRow {
  /** The feature of the simulation that enables the row. */
  readonly feature: string;
  appliesTo(occasion: Omit<Occasion, 'random'>): boolean;
  make(occasion: Occasion): Mistake | Promise<Mistake>;
}

const BALLAST = { keys: 24, bytes: 30_000, slots: 20 };
/** The free memory of the targets, as a multiple of the data that they get. */
const ROOM = [0.1, 0.5, 0.5, 1.2, 2];
const AMPLE_ROOM = 40;
// biome-ignore format: a table
const DENIED = {
  move: [
    'migrate', 'migrate', 'restore-asking', 'restore-asking', 'cluster|setslot', 'cluster|setslot',
    'cluster|getkeysinslot', 'cluster|countkeysinslot', 'cluster|bumpepoch', 'cluster|addslotsrange',
    'asking', 'dump', 'restore', 'wait', 'scan', 'memory', 'select', 'client|pause', 'function|restore',
  ],
  members: ['cluster|meet', 'cluster|replicate', 'cluster|forget', 'cluster|reset', 'function|load'],
  any: ['client|setname', 'client|list', 'acl', 'config', 'command', 'function|list', 'cluster|myid'],
};
/** Replication and the AOF need none of these. */
const RENAMED = ['CONFIG', 'MIGRATE', 'MIGRATE', 'ACL', 'CLIENT', 'MEMORY', 'DUMP', 'WAIT'];

/** A restart can change the roles that a failover has been planned with. */
const mayRestart = ({ name }: Operation): boolean => !name.includes('failover');
const isAdding = ({ name }: Operation): boolean => name.startsWith('add');
/** The node that is about to serve clients for the first time. */
const newcomerOf = ({ move, sides }: Operation): Machine => move?.().targets[0] ?? (sides[0] as Machine);

export const MISTAKES: Readonly<Record<string, MistakeRow>> = {
  'full node': {
    feature: 'full-node',
    appliesTo: ({ operation }) => operation.move !== undefined,
    make: fillTargets,
  },
  'missing user': {
    feature: 'outdated-node',
    appliesTo: ({ operation }) => isAdding(operation) || operation.name === 'rebalance',
    make({ world, operation, random }) {
      const node = newcomerOf(operation);
      const lacksUser = random.chance(0.6);
      node.submit(
        lacksUser ? ['ACL', 'DELUSER', APP_USER.name] : ['ACL', 'SETUSER', APP_USER.name, 'resetpass', '>old'],
      );
      return {
        text: `${lacksUser ? 'no user' : 'an older password of'} ${APP_USER.name} on ${node.name}`,
        cause: new RegExp(`\\b${APP_USER.name}\\b`),
        verify: () => world.checkDefinitions(),
        cure: () => node.submit(['ACL', 'SETUSER', APP_USER.name, 'reset', ...APP_USER.rules]),
      };
    },
  },
  'older library': {
    feature: 'outdated-node',
    appliesTo: ({ world, operation }) =>
      !world.setting.isDurable && ['add a primary', 'rebalance'].includes(operation.name),
    make({ world, operation }) {
      const node = newcomerOf(operation);
      node.submit(['FUNCTION', 'LOAD', 'REPLACE', LIBRARY.code.replace('return 1', 'return 0')]);
      return {
        text: `an older library on ${node.name}`,
        cause: new RegExp(`\\b${LIBRARY.name}\\b`),
        verify: () => world.checkDefinitions(),
        cure: () => node.submit(['FUNCTION', 'LOAD', 'REPLACE', LIBRARY.code]),
      };
    },
  },
  'one database': {
    feature: 'outdated-node',
    appliesTo: ({ world, operation }) => world.setting.databases > 1 && operation.name === 'rebalance',
    async make({ world, operation }) {
      const node = newcomerOf(operation);
      await world.restart(node, ['cluster-databases 1']);
      return { text: `one database on ${node.name}`, cause: /database/i, cure: () => world.restart(node) };
    },
  },
  'changed address': {
    feature: 'changed-address',
    appliesTo: ({ world, operation }) => mayRestart(operation) && world.movable.length > 0,
    async make({ world, operation, random }) {
      const targets = operation.move?.().targets.filter((one) => world.movable.includes(one)) ?? [];
      const node = random.pick(targets.length > 0 && random.chance(0.8) ? targets : world.movable);
      await world.changeAddress(node);
      return { text: `a new address of ${node.name}`, cause: null, cure: () => {} };
    },
  },
  'denied command': {
    feature: 'refused-command',
    appliesTo: () => true,
    make({ world, operation, random }) {
      const own = operation.move ? DENIED.move : operation.name === 'failover' ? ['cluster|failover'] : DENIED.members;
      const mayLeave = operation.name === 'remove a primary' && random.chance(0.3);
      const command = random.pick(mayLeave ? DENIED.members : random.chance(0.75) ? own : DENIED.any);
      const nodes = random.chance(0.5) ? [...world.members] : [random.pick(operation.sides)];
      for (const node of nodes) node.submit(['ACL', 'SETUSER', 'tool', `-${command}`]);
      return {
        text: `no permission for ${command} on ${nodes.length > 1 ? 'any node' : nodes[0]?.name}`,
        // A user that differs between nodes is also a cause.
        cause: new RegExp(`${command.split('|').at(-1)}|user "tool"`, 'i'),
        cure() {
          for (const node of nodes) node.submit(['ACL', 'SETUSER', 'tool', ...world.toolRules]);
          // The tool says that it has copied no functions.
          if (command === 'function|list') world.loadLibrary();
        },
      };
    },
  },
  'renamed command': {
    feature: 'refused-command',
    appliesTo: ({ operation }) => mayRestart(operation),
    async make({ world, operation, random }) {
      const [command, node] = [random.pick(RENAMED), random.pick(operation.sides)];
      await world.restart(node, [`rename-command ${command} ""`]);
      return {
        text: `no command ${command} on ${node.name}`,
        cause: new RegExp(command, 'i'),
        cure: () => world.restart(node),
      };
    },
  },
};

async function fillTargets({ world, operation, random }: Occasion): Promise<Mistake> {
  const { sources = [], targets = [] } = operation.move?.() ?? {};
  for (let i = 0; i < BALLAST.keys; i++) {
    const source = random.pick(sources);
    world.addKey(source, random.pick(world.slotsOf(source).slice(-BALLAST.slots)), BALLAST.bytes);
  }
  await world.driver.pass(200);
  const room = random.chance(0.15) ? AMPLE_ROOM : random.pick(ROOM);
  const policy = random.pick(['noeviction', 'allkeys-lru']);
  // Less than this would not hold the buffers of the tool's own connections.
  const bytes = Math.round(100_000 + (room * BALLAST.keys * BALLAST.bytes) / targets.length);
  for (const target of targets) {
    const limit = world.infoOf(target, 'used_memory') + bytes;
    target.submit(['CONFIG', 'SET', 'maxmemory', String(limit), 'maxmemory-policy', policy]);
  }
  return {
    text: `room for ${room} times the data under ${policy}`,
    cause: room === AMPLE_ROOM ? null : /memory/,
    mayStop: room > 1,
    verify() {
      for (const target of targets)
        if (String(ask(target, ['EVAL', '#!lua\nreturn 1', '0'])).includes('OOM'))
          world.sim.violate(PROMISES.served, `${target.name} is out of memory`);
    },
    cure() {
      for (const target of targets) target.submit(['CONFIG', 'SET', 'maxmemory', '0']);
    },
  };
}

/** Makes an empty node a replica that cannot log in to its primary. */
export async function attachUnsynced(world: World, replica: Machine, primary: Machine): Promise<Mistake> {
  const { driver, members } = world;
  const idOf = (machine: Machine): string => world.clusterOf(machine)?.myId ?? '';
  const isKnownAs = (primaryId: string | null) => (): boolean =>
    members.every((one) => {
      const [known, own] = [world.clusterOf(one)?.node(idOf(replica)), world.clusterOf(replica)?.node(idOf(one))];
      return own != null && known != null && known.primaryId === primaryId;
    });
  replica.submit(['CONFIG', 'SET', 'masteruser', 'nobody', 'masterauth', 'wrong']);
  for (const { address, port } of members) replica.submit(['CLUSTER', 'MEET', address, String(port)]);
  members.push(replica);
  await driver.passUntil(isKnownAs(null), 30_000);
  replica.submit(['CLUSTER', 'REPLICATE', idOf(primary)]);
  await driver.passUntil(isKnownAs(idOf(primary)), 30_000);
  return {
    text: `${replica.name} has never synchronized`,
    cause: /sync|data|keys/,
    async cure() {
      replica.submit(['CONFIG', 'SET', 'masteruser', '', 'masterauth', '']);
      await world.settle();
    },
  };
}
