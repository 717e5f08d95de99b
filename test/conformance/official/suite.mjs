/**
 * Fetches Redis' official test suite on demand. The suite is not part of this repository.
 *
 *    .suite/redis-7.0.15/tests        from Debian's source package, with HARNESS_CHANGES and setup-fixes.mjs applied
 *    .suite/worker-0/tests/…          symlinks to the above, and a private `tmp`
 *    .suite/worker-0/src/redis-cli …  symlinks to Debian's binaries
 *
 * Each `worker-N` is the work directory of one running unit. Parallel units cannot share one, since the harness empties
 * its `tmp` at start and end.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fetchSource, Missing, needPrograms, pathOf } from '../../../scripts/apt.mjs';
import { exclusively } from '../../../scripts/exclusive.mjs';
import { fetchDebianFile } from '../../support/debian-snapshot.mjs';
import { PROJECT } from '../../support/programs.mjs';
import { setupFixesOf } from './setup-fixes.mjs';

const SUITE = join(PROJECT, '.suite');
const UPSTREAM = 'redis-7.0.15';
const BINARIES = ['redis-server', 'redis-cli', 'redis-benchmark', 'redis-check-aof', 'redis-check-rdb'];

/** The source package to use if apt has no revision of 7.0.15. Debian's patches add tests that the baselines list. */
const PINNED_SOURCE = [
  {
    name: 'redis_7.0.15-1~deb12u10.dsc',
    sha1: 'f8751617e24199b21dd5ae82320cb3960ac60438',
    sha256: '6416560d9f6e692a524867d8a437d97c9310c374a70d0bac1fee9259bf5e9463',
  },
  {
    name: 'redis_7.0.15-1~deb12u10.debian.tar.xz',
    sha1: 'bd95ef0cf3e5a1971bcc0d8250c98e193a085ccf',
    sha256: '77d8423c427657bb2f5b635f51184e8064a51c93fcbd7519146da587a8361bbc',
  },
  {
    name: 'redis_7.0.15.orig.tar.gz',
    sha1: 'b5d51660215a5402d146b8ec045ae712a14783de',
    sha256: '4b1dc4ee6d622a09fff9c6777191209750fb5e5a725ef78ea012d6eef4c22982',
  },
];

/** Returns Tcl code that runs `action` if a test is anywhere on the call stack. */
const whereInTest = (action) =>
  '            for {set l [info frame]} {$l > 0} {incr l -1} {\n' +
  `                if {[dict exists [info frame $l] proc] && [dict get [info frame $l] proc] eq {::test}} {${action}}\n` +
  '            }\n';

/** The harness reaches this Tcl line after reporting a failure, so a recovery that hangs cannot hide the reason. */
const STOP_ON_FAILURE = '            if {$::stop_on_failure} {\n';
const LEAVE_EXTERNAL_BLOCK = 'catch {dict for {name value} $saved_config {r config set $name $value}}; lpop ::servers';

/** Patches to the harness. Each `from` must occur exactly once, also in the suites of the profiles. */
export const HARNESS_CHANGES = [
  {
    file: 'support/server.tcl',
    from: '    r function flush\n',
    to: '    catch {r function flush}\n',
    why: 'the reset before each block of tests: a server without FUNCTION has no functions to flush',
  },
  {
    file: 'support/test.tcl',
    from: STOP_ON_FAILURE,
    to:
      '            if {[catch {exec ps -o state= -p [srv pid]} state] || ![string match *T* $state]} {\n' +
      '                if {[catch {r ping} pong] || $pong ne {PONG}} {catch {reconnect}}\n' +
      '                catch {foreach line [split [r client list] "\\n"] {\n' +
      '                    if {[regexp {^id=([0-9]+) .* flags=[a-zA-Z]*b} $line - id]} {r client unblock $id}\n' +
      '                }}\n' +
      `            }\n${STOP_ON_FAILURE}`,
    why:
      'a test that failed inside of MULTI, or closed its connection, or left a client that waits, must not fail the ' +
      'ones after it; a suspended server would never reply',
  },
  {
    file: 'support/server.tcl',
    from: '                lappend details $backtrace\n',
    to: '                lappend details $backtrace\n                lappend ::servers [dict remove $srv client]\n',
    why: 'a block that broke off took the server of the block around it from the list as well, and ended the unit',
  },
  {
    file: 'support/server.tcl',
    from: '            if {!$assertion && ',
    to: `            set inside 0\n${whereInTest('set inside 1')}            if {!$inside && !$assertion && `,
    why: 'a test whose own server block broke off was said to be ok: the block kept the error to itself',
  },
  {
    file: 'support/server.tcl',
    from: '        if {$::durable} {\n',
    to: `${whereInTest(`${LEAVE_EXTERNAL_BLOCK}; error $error`)}        if {$::durable} {\n`,
    why: 'a server block in external mode kept the error from its test too',
  },
  {
    file: 'support/server.tcl',
    from: '    append err [string trim $error]\n    send_data_packet $::test_server_fd err $err\n',
    to:
      '    append err [string trim $error]\n    send_data_packet $::test_server_fd err $err\n' +
      whereInTest('error "assertion:the server did not start"'),
    why: 'a test whose own server did not start was said to be ok: nothing of it had run',
  },
  {
    file: 'test_helper.tcl',
    from: '    dict set srv "client" $client\n',
    to: '    dict set srv "client" $client\n    lset ::servers end+$level $srv\n',
    why: 'a new connection that broke at once left its closed predecessor in the list, whose closing ended the unit',
  },
];

/** Fetches and unpacks the suite if needed, and returns its test directory. */
export function getSuite() {
  needPrograms('redis-server', 'redis-cli', 'redis-benchmark', 'tclsh');
  // Parts run side by side.
  return exclusively(join(SUITE, UPSTREAM), unpack);
}

function unpack() {
  const tests = join(SUITE, UPSTREAM, 'tests');
  const done = join(SUITE, UPSTREAM, '.ready');
  const patches = [...HARNESS_CHANGES, ...setupFixesOf('redis-7.0')];
  const changes = JSON.stringify(patches);
  if (existsSync(done) && readFileSync(done, 'utf8') === changes) return tests;
  rmSync(join(SUITE, UPSTREAM), { recursive: true, force: true });
  unpackSource();
  for (const { file, from, to } of patches) replaceOnce(join(tests, file), from, to);
  writeFileSync(done, changes);
  return tests;
}

function unpackSource() {
  needPrograms('dpkg-source');
  try {
    const unpacked = fetchSource('redis', SUITE);
    if (unpacked !== UPSTREAM) throw new Missing(`the source package is ${unpacked}, but the runner needs ${UPSTREAM}`);
  } catch (error) {
    if (!(error instanceof Missing)) throw error;
    console.error(`${error.message}\nUsing ${PINNED_SOURCE[0].name} instead.`);
    for (const file of PINNED_SOURCE) fetchDebianFile(join(SUITE, file.name), file);
    execFileSync('dpkg-source', ['--extract', PINNED_SOURCE[0].name], { cwd: SUITE, stdio: 'pipe' });
  }
}

/** The suites' crash and fuzz sets are neither run nor counted. ../rdb/fuzz.ts covers damaged payloads. */
export const isIncluded = (unit) => !/corrupt-dump|fuzzer/.test(unit);

/** The units in the order of the suite. */
export function unitsOf(tests) {
  const list = /set ::all_tests \{([^}]*)\}/.exec(readFileSync(join(tests, 'test_helper.tcl'), 'utf8'));
  if (!list) throw new Error('test_helper.tcl has no list of units');
  return list[1].trim().split(/\s+/).filter(isIncluded);
}

/** Recreates work directory `number` and returns its path. */
export function makeWorkDir(tests, number) {
  const workDir = join(SUITE, `worker-${number}`);
  rmSync(workDir, { recursive: true, force: true });
  mkdirSync(join(workDir, 'tests/tmp'), { recursive: true });
  mkdirSync(join(workDir, 'src'));
  for (const name of readdirSync(tests)) {
    if (name !== 'tmp') symlinkSync(join(tests, name), join(workDir, 'tests', name));
  }
  for (const name of BINARIES) {
    const path = pathOf(name);
    if (path) symlinkSync(path, join(workDir, 'src', name));
  }
  return workDir;
}

export function replaceOnce(path, from, to) {
  const parts = readFileSync(path, 'utf8').split(from);
  if (parts.length !== 2) throw new Error(`${path}: "${from}" occurs ${parts.length - 1} times`);
  writeFileSync(path, parts.join(to));
}
