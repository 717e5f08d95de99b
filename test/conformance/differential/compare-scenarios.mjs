/**
 * Runs scenarios on Redis and sextet, finds the first difference, and shrinks the scenario that causes it.
 *
 *   { seed, config, clients, steps: [{ client, requests }] } ─▶ Side.tell on both servers ─▶ compare each observer
 *
 * A scenario fails if it differs in three runs. Shrinking removes steps, then requests, then lines of scripts.
 */
import { compareWithRedis, CONFIG, LIMITS } from './server-pair.mjs';
import { areClose, spanToleranceOf } from './clocks.mjs';
import { affectsLag, readsHistory, withoutLag, wokeWithoutEntries } from './departures.mjs';
import { Side } from './side.mjs';

const SHOWN = 12;
const NAP_MS = 60;
const RERUNS = 2;
/** Some scripts crash Redis, such as one that returns an error table with a failing `__index`. */
const CRASH = /PANIC: unprotected error in call to Lua API|REDIS BUG REPORT/;
const WRITTEN = {
  ...CONFIG,
  appendonly: 'yes',
  appendfsync: 'no',
  'auto-aof-rewrite-percentage': '0',
  'repl-diskless-sync-delay': '0',
  'repl-timeout': '3600',
  'repl-ping-replica-period': '3600',
};

/** Each scenario picks one value for each of these directives. */
export const CHOICES = {
  ...LIMITS,
  'notify-keyspace-events': ['KEA', 'KEAnm', 'Kg', 'Exe$', 'Klgz', '', 'KEAnm', 'KEt', 'Eh'],
};

/** Runs `cases` scenarios, or as many as fit in `seconds`. `makeScenario` gets the index and sample DUMP payloads. */
export async function compareScenarios(cases, makeScenario, seconds = Number.POSITIVE_INFINITY) {
  const until = Date.now() + seconds * 1000;
  await compareWithRedis(WRITTEN, async (servers, startFresh) => {
    const counts = { passed: 0, failed: 0, uncompared: 0 };
    let sides = await Promise.all(servers.map(Side.of));
    const [dumps] = await Promise.all(sides.map((side) => side.dumps()));
    for (let i = 0; i < cases && Date.now() < until; i++) {
      const outcome = await runScenario(sides, { ...timed(makeScenario(i, dumps)), until }, counts.failed < SHOWN);
      counts[outcome]++;
      // Both servers are replaced, because some Lua state outlives a scenario.
      if (outcome === 'uncompared') sides = await Promise.all((await startFresh()).map(Side.of));
    }
    const left = cases - counts.passed - counts.failed - counts.uncompared;
    if (left > 0) console.log(`\ntime limit reached: ${left} cases were not run`);
    return counts;
  });
}

/** Returns `passed`, `failed`, or `uncompared` if Redis has crashed. */
async function runScenario(sides, scenario, showsFailure) {
  const [theirs, ours] = await Promise.allSettled(sides.map((side) => side.tell(scenario)));
  if (ours.status === 'fulfilled' && theirs.status === 'rejected' && CRASH.test(sides[0].server.log())) {
    console.log(`seed ${scenario.seed} is not compared: Redis crashed, and sextet ran it to its end`);
    return 'uncompared';
  }
  const cause = ours.reason ?? theirs.reason;
  if (cause !== undefined) throw new Error(`seed ${scenario.seed} did not run to its end`, { cause });
  const first = firstDifference(scenario, theirs.value, ours.value);
  const found = first === null ? null : await confirmDifference(sides, scenario, first.what);
  if (found === null) return 'passed';
  if (showsFailure) report(...(await shrink(sides, scenario, found)));
  return 'failed';
}

/** Adds a sleep after each step that may set a short TTL, so that the key expires on both servers. */
function timed(scenario) {
  let dying = false;
  const says = ({ requests }, test) => requests.some((args) => args.some((arg) => test.test(arg.toString('latin1'))));
  const steps = scenario.steps.map((step) => {
    dying ||= says(step, /^40$/);
    return { ...step, napMs: dying && says(step, /^(40|EXEC)$/) ? NAP_MS : 0 };
  });
  return { ...scenario, steps, waits: steps.some((step) => says(step, /^B(L|R|Z)[A-Z]+$/i)) };
}

/** Returns the first difference between two recordings, or null. */
function firstDifference(scenario, a, b) {
  const text = scenario.steps.flatMap(({ requests }) => requests.flat().map((arg) => arg.toString('latin1'))).join(' ');
  const mask = affectsLag(text) ? withoutLag : (reply) => reply;
  for (let at = 0; at < scenario.steps.length; at++) {
    const tolerance = spanToleranceOf(scenario.steps[at].requests.flat().join(' '));
    const [theirStep, ourStep] = [mask(a.heard[at]), mask(b.heard[at])];
    if (theirStep.slice(0, scenario.clients).some((theirs, who) => wokeWithoutEntries(text, theirs, ourStep[who])))
      return null;
    for (let who = 0; who < scenario.clients + 2; who++) {
      const [theirs, ours] = [theirStep[who], ourStep[who]];
      if (
        scenario.isExact
          ? !isEqual(theirs, ours)
          : !same(theirs, ours, tolerance) && !sameApart(theirs, ours, tolerance)
      )
        return { at, what: ['listener', 'monitor'][who - scenario.clients] ?? `client ${who}`, theirs, ours };
    }
  }
  const copies = scenario.steps.some(({ requests }) => requests.some(readsHistory)) ? [] : ['stream', 'aof'];
  const what = ['after', ...copies, 'digest', 'figures', 'changes'].find(
    (name) => !same(mask(a[name]), mask(b[name]), 0),
  );
  return what === undefined ? null : { at: scenario.steps.length, what, theirs: a[what], ours: b[what] };
}

const isEqual = (x, y) => JSON.stringify(x) === JSON.stringify(y);

function same(x, y, tolerance) {
  if (!Array.isArray(x) || !Array.isArray(y)) return x === y || areClose(x, y, tolerance);
  return x.length === y.length && x.every((part, i) => same(part, y[i], tolerance));
}

/** A RESP3 push may arrive before or after a reply. */
function sameApart(x, y, tolerance) {
  const isPush = (part) => part[0] === '>';
  const apart = (all) => [all.filter(isPush), all.filter((part) => !isPush(part))];
  return x.some(isPush) && same(apart(x), apart(y), tolerance);
}

async function compare(sides, scenario) {
  const [a, b] = await Promise.all(sides.map((side) => side.tell(scenario)));
  return firstDifference(scenario, a, b);
}

/** Reruns the scenario and returns the difference if it recurs at the same observer. */
async function confirmDifference(sides, scenario, what) {
  let found = null;
  for (let i = scenario.isExact ? 1 : 0; i < RERUNS; i++) {
    found = await compare(sides, scenario);
    if (found?.what !== what) return null;
  }
  return found;
}

// ── Shrinking ────────────────────────────────────────────────────────────────

async function shrink(sides, scenario, found) {
  let last = found;
  let kept = scenario;
  const still = async (tried) => {
    if (Date.now() > scenario.until) return false;
    const differs = await confirmDifference(sides, timed(tried), found.what);
    if (differs === null) return false;
    [kept, last] = [timed(tried), differs];
    return true;
  };
  const step = scenario.steps[found.at];
  const place = scenario.isExact ? found.theirs.findIndex((part, i) => !isEqual(part, found.ours[i])) : -1;
  const alone = step?.requests[place];
  if (alone === undefined || !(await still({ ...scenario, steps: [{ ...step, requests: [alone] }] })))
    await fewer(scenario.steps.slice(0, found.at + 1), (steps) => still({ ...kept, steps }));
  for (const step of [...kept.steps]) {
    const instead = (from, to) => kept.steps.map((each) => (each.requests === from ? { ...each, requests: to } : each));
    let { requests } = step;
    const tryRequests = async (tried) => {
      if (!(await still({ ...kept, steps: instead(requests, tried) }))) return false;
      requests = tried;
      return true;
    };
    await fewer(requests, tryRequests);
    for (let i = 0; i < requests.length; i++) await shrinkScript(requests, i, tryRequests);
  }
  return [kept, last];
}

/** Removes items in ever smaller chunks, as long as `still` returns true. */
async function fewer(items, still) {
  let kept = items;
  for (let size = kept.length; size >= 1; size = Math.floor(size / 2))
    for (let at = kept.length - size; at > -size; at -= size) {
      const tried = kept.filter((_, i) => i < at || i >= at + size);
      if (tried.length < kept.length && (await still(tried))) kept = tried;
    }
}

async function shrinkScript(requests, place, tryRequests) {
  const at = requests[place].findIndex((arg) => arg.includes(LF));
  if (at < 0) return;
  const [first, ...lines] = requests[place][at].toString('latin1').split('\n');
  let now = requests;
  await fewer(lines, async (tried) => {
    const text = Buffer.from([first, ...tried].join('\n'), 'latin1');
    const next = now.map((args, i) => (i === place ? args.with(at, text) : args));
    if (!(await tryRequests(next))) return false;
    now = next;
    return true;
  });
}

const LF = 10;

function report(scenario, { what, theirs, ours }) {
  console.log(`\nseed ${scenario.seed}, ${what}: ${scenario.config.map(([, value]) => value).join(' ')}`);
  for (const { client, requests } of scenario.steps)
    console.log(`  ${client}: ${requests.map((args) => args.map(wordOf).join(' ')).join(' ; ')}`);
  const at = Array.isArray(theirs) ? theirs.findIndex((part, i) => !isEqual(part, ours[i])) : -1;
  const shown = (all) => JSON.stringify(at < 0 ? all : all.slice(at, at + 3)).slice(0, 900);
  console.log(`  redis ${shown(theirs)}`);
  console.log(`  ours  ${shown(ours)}`);
}

/** Formats an argument. The prelude of a script is omitted. */
function wordOf(arg) {
  const lines = arg.toString('latin1').split('\n');
  if (lines.length > 1 && arg.length > 80) return `<…\n      ${lines.slice(1).join('\n      ')}>`;
  return arg.length > 80 ? `<${arg.length} bytes>` : JSON.stringify(arg.toString('latin1'));
}
