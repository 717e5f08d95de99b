/** The Config class: typed fields, atomic CONFIG SET, startup errors and CONFIG REWRITE. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { absolutePath, parseCommandLine } from '../../src/node/config/command-line.js';
import { expandTitle, procTitle } from '../../src/node/config/proc-title.js';
import { rewriteConfig } from '../../src/node/config/rewrite.js';
import { startRefusal, unsupportedWarnings } from '../../src/node/config/unsupported.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { Config } from '../../src/node/config/config.js';
import { tries } from '../support/tries.js';

const RIGHTS = { isLocal: false, isLoading: false };
const newConfig = (): Config => new Config(inMemoryEnv(() => null));

/** Parses a command line with this configuration file and these extra arguments. */
function started(file: string, ...argv: string[]) {
  return parseCommandLine(
    ['/r.conf', ...argv],
    inMemoryEnv((path) => (path === '/r.conf' ? Buffer.from(file) : null)),
  );
}

function configOf(file: string, ...argv: string[]): Config {
  const line = started(file, ...argv);
  if (!line.ok || !line.run) throw new Error(JSON.stringify(line));
  return line.config;
}

function failureOf(file: string, ...argv: string[]): string {
  const line = started(file, ...argv);
  if (line.ok) throw new Error('it starts');
  return line.stderr + line.log;
}

describe('the fields of a Config', () => {
  test('start with the typed default values', () => {
    const config = newConfig();
    expect(config).toMatchObject({
      port: 6379,
      clusterEnabled: false,
      maxmemoryPolicy: 'noeviction',
      bind: ['*', '-::*'],
      save: [
        { seconds: 3600, changes: 1 },
        { seconds: 300, changes: 100 },
        { seconds: 60, changes: 10_000 },
      ],
      clientOutputBufferLimit: {
        normal: { hard: 0, soft: 0, softSeconds: 0 },
        replica: { hard: 268_435_456, soft: 67_108_864, softSeconds: 60 },
        pubsub: { hard: 33_554_432, soft: 8_388_608, softSeconds: 60 },
      },
      latencyTrackingInfoPercentiles: [50, 99, 99.9],
      replicaof: null,
      shutdownOnSigint: [],
      serverCpulist: '',
    });
  });

  test('are updated by CONFIG SET and restored when it fails', () => {
    const config = newConfig();
    config.change(['maxmemory', '2gb', 'maxmemory-clients', '5%', 'shutdown-on-sigterm', 'now nosave'], RIGHTS);
    expect([config.maxmemory, config.maxmemoryClients]).toEqual([2_147_483_648, -5]);
    expect(config.shutdownOnSigterm).toEqual(['nosave', 'now']);
    config.change(['maxmemory', '1', 'notify-keyspace-events', 'q'], RIGHTS);
    expect(config.maxmemory).toBe(2_147_483_648);
    config.change(['client-output-buffer-limit', 'slave 1 2 3'], RIGHTS);
    expect(config.clientOutputBufferLimit.replica).toEqual({ hard: 1, soft: 2, softSeconds: 3 });
  });

  test('an alias sets the same field as the current name', () => {
    const config = newConfig();
    config.change(['slave-priority', '7'], RIGHTS);
    expect(config.replicaPriority).toBe(7);
    expect(config.show(['replica-priority', 'SLAVE-priority'])).toEqual([
      ['replica-priority', '7'],
      ['SLAVE-priority', '7'],
    ]);
  });
});

describe('CONFIG GET', () => {
  test.each<[string, string[], string[]]>([
    ['a pattern also matches aliases', ['*list*size'], ['list-max-listpack-size', 'list-max-ziplist-size']],
    ['hidden directives match only by exact name', ['key-load-del*', 'rdb-key-save-delay'], ['rdb-key-save-delay']],
    ['duplicates are removed', ['timeout', 'TIMEOUT', 'timeou?'], ['timeout']],
    ['patterns are case-insensitive', ['MAXMEMORY-S*'], ['maxmemory-samples']],
    ['unknown names match nothing', ['nope', 'nope*'], []],
    ['log-format matches only by exact name', ['log*', 'log-format'], ['logfile', 'loglevel', 'log-format']],
  ])('%s', (_, patterns, names) => {
    const found = newConfig().show(patterns);
    expect(found.map(([name]) => name)).toEqual(names);
  });
});

describe('CONFIG SET hooks and checks', () => {
  test('a hook runs once for several directives, and only when a value changed', () => {
    const config = newConfig();
    const seen: string[] = [];
    config.onAct('good-replicas', () => {
      seen.push(`${config.minReplicasToWrite}/${config.minReplicasMaxLag}`);
      return null;
    });
    config.change(['min-replicas-to-write', '1', 'min-replicas-max-lag', '2'], RIGHTS);
    config.change(['min-replicas-to-write', '1'], RIGHTS);
    expect(seen).toEqual(['1/2']);
  });

  test('hooks see the new values, and the old values again after a rollback', () => {
    const config = newConfig();
    const seen: number[] = [];
    config.onAct('maxmemory', () => {
      seen.push(config.maxmemory);
      return config.maxmemory === 2 ? 'not two' : null;
    });
    config.change(['maxmemory', '1', 'hash-max-ziplist-entries', '7'], RIGHTS);
    config.change(['maxmemory', '2'], RIGHTS);
    seen.push(config.maxmemory);
    expect(seen).toEqual([1, 2, 1, 1]);
    expect(config.hashMaxListpackEntries).toBe(7);
  });

  test('listeners receive the changed names only after a successful change', () => {
    const config = newConfig();
    const changes: (readonly string[])[] = [];
    config.onChange((names) => changes.push(names));
    config.change(['timeout', '5', 'hz', '10'], RIGHTS);
    config.change(['timeout', '6', 'hz', 'x'], RIGHTS);
    expect(changes).toEqual([['timeout']]);
  });

  test('a failing hook restores the old values and runs the hooks again', () => {
    const config = newConfig();
    const seen: (string | number)[] = [];
    config.onAct('maxmemory', () => {
      seen.push(config.maxmemory);
      return null;
    });
    config.onAct('port', () => (config.port === 1 ? 'Unable to listen on this port. Check server logs.' : null));
    const change = config.change(['maxmemory', '9', 'port', '1'], RIGHTS);
    expect(change).toEqual({
      ok: false,
      error:
        "ERR CONFIG SET failed (possibly related to argument 'port') - " +
        'Unable to listen on this port. Check server logs.',
      log: ['CONFIG SET failed. The value of port could not take effect. Its changes are undone.'],
    });
    expect([config.maxmemory, config.port, ...seen]).toEqual([0, 6379, 9, 0]);
  });

  test.each<[string, string, boolean, string]>([
    ['no rejects a protected directive', 'enable-protected-configs no', true, "can't set protected config"],
    ['local allows a local client', 'enable-protected-configs local', true, 'OK'],
    ['local rejects a remote client', 'enable-protected-configs local', false, "can't set protected config"],
    ['yes allows a remote client', 'enable-protected-configs yes', false, 'OK'],
  ])('enable-protected-configs %s', (_, file, isLocal, expected) => {
    const change = configOf(file).change(['dbfilename', 'x'], { isLocal, isLoading: false });
    expect(change.ok ? 'OK' : change.error).toContain(expected);
  });

  test('CONFIG SET appendonly is rejected while loading', () => {
    const loading = { isLocal: true, isLoading: true };
    const change = newConfig().change(['timeout', '1', 'appendonly', 'yes'], loading);
    expect(change).toMatchObject({ ok: false, error: 'LOADING Redis is loading the dataset in memory' });
  });

  test('credentials are marked as secret', () => {
    const secret = ['requirepass', 'MasterAuth', 'masteruser', 'timeout', 'nope'].filter((name) =>
      newConfig().isSecret(name),
    );
    expect(secret).toEqual(['requirepass', 'MasterAuth', 'masteruser']);
  });
});

describe('startup', () => {
  const COMMENT = 'Hint: a comment needs its own line; the text after # is parsed as arguments.';
  test.each<[string, string, string[]]>([
    ['a comment after a value', 'protected-mode no # for us', ['at line 1', 'wrong number of arguments', COMMENT]],
    ['a comment after save', 'save 900 1 # often', ['Invalid save parameters', COMMENT]],
    [
      'several directives on one line',
      'port 7000 cluster-enabled yes',
      ["'cluster-enabled' looks like the start of another directive"],
    ],
    ['a file that includes itself', 'include /r.conf', ['includes are nested too deeply']],
    ['a missing include file', 'include /x.conf', ["can't open config file '/x.conf': No such file or directory"]],
  ])('the configuration error explains the cause: %s', (_, file, parts) => {
    for (const part of parts) expect(failureOf(file)).toContain(part);
  });

  test('the error has no hint for an ordinary invalid value', () => {
    expect(failureOf('timeout x')).not.toContain('Hint');
  });

  test.each<[string, string[], string]>([
    ['--version', ['--version'], 'Redis server v=7.0.15 sha=00000000:0 malloc=libc bits=64 build='],
    ['-v', ['-v'], 'Redis server v=7.0.15'],
    ['-v before a profile', ['-v', '--compat', 'redis-8'], 'Redis server v=8.8.0'],
    ['-v after a profile', ['--compat', 'valkey-9', '-v'], 'Valkey server v=9.1.0'],
    ['--help', ['--help'], 'Usage: sextet-server [CONFIG-FILE] [options] [-]'],
    ['--help, which lists the profiles', ['--help'], '--compat <profile>     the server to behave as: redis-7.0, '],
    ['-h', ['-h'], 'Usage: sextet-server'],
    ['--test-memory', ['--test-memory', '5'], 'has no --test-memory mode'],
  ])('the %s option prints a message instead of starting the server', (_, argv, text) => {
    const line = parseCommandLine(
      argv,
      inMemoryEnv(() => null),
    );
    expect(JSON.stringify(line)).toContain(text);
    expect(line).not.toHaveProperty('config');
  });

  test('user, loadmodule, rename-command and module settings are stored in the Config without being applied', () => {
    const config = configOf('user a on nopass\nloadmodule /m.so x\nrename-command GET ""\na.b 1 2\n', '--port', '1');
    expect(config.users).toEqual([['a', 'on', 'nopass']]);
    expect(config.modules).toEqual([['/m.so', 'x']]);
    expect(config.renamedCommands).toEqual([['GET', '']]);
    expect(config.moduleSettings).toEqual([['a.b', '1 2']]);
    expect(config.file).toBe('/r.conf');
  });

  test('non-ASCII values keep their UTF-8 bytes', () => {
    const config = configOf('masterauth ünï\n', '--requirepass', 'ünï');
    expect(config.masterauth).toBe(config.requirepass);
    expect(Buffer.from(config.requirepass, 'latin1').toString()).toBe('ünï');
  });

  test.each([
    ['r.conf', '/a/b', '/a/b/r.conf'],
    ['./r.conf', '/a', '/a/./r.conf'],
    ['../r.conf', '/a/b', '/a/r.conf'],
    ['../../../r.conf', '/a/b', '/r.conf'],
    ['/x/r.conf', '/a', '/x/r.conf'],
    [' r.conf ', '/', '/r.conf'],
    ['C:\\r.conf', 'D:/a', 'C:\\r.conf'],
  ])('the path %s in directory %s resolves to %s', (path, folder, expected) =>
    expect(absolutePath(path, folder)).toBe(expected),
  );

  test('parsing arbitrary text from a file or from CONFIG SET never throws', () => {
    const text = fc.string({ unit: 'binary', maxLength: 60 });
    const names = newConfig()
      .show(['*'])
      .map(([name]) => name);
    const lines = fc.array(fc.tuple(fc.constantFrom(...names, '', '#', 'user', 'include', '"'), text), {
      maxLength: 6,
    });
    fc.assert(
      fc.property(lines, (parts) => {
        const line = started(parts.map(([name, rest]) => `${name} ${rest}`).join('\n'));
        expect(line.ok || line.stderr + line.log !== '').toBe(true);
        newConfig().change(parts.flat(), RIGHTS);
      }),
      { numRuns: tries(200) },
    );
  });
});

describe('CONFIG REWRITE', () => {
  const users = ['default on nopass ~* &* +@all'];

  test('a second rewrite only appends an empty line, as in Redis, and a third changes nothing', () => {
    const old = '# hello\nport 1\nsave 1 2\nslave-priority 3\nnonsense x\n';
    const once = rewriteConfig(old, configOf('port 1\nsave 1 2\nslave-priority 3\n'), { users, force: false });
    const again = rewriteConfig(once, configOf(once), { users, force: false });
    expect(again).toBe(`${once}\n`);
    expect(rewriteConfig(again, configOf(again), { users, force: false })).toBe(again);
  });

  test('the rewritten file loads with the same values', () => {
    const config = configOf('');
    const password = 'a "b"\\ \x00\x01\xff\n#';
    config.change(['requirepass', password, 'save', '5 6', 'maxmemory-clients', '7%', 'bind', ''], RIGHTS);
    const back = configOf(Buffer.from(rewriteConfig('', config, { users, force: true }), 'latin1').toString());
    expect(back.show(['*'])).toEqual(config.show(['*']));
  });

  test('a forced rewrite includes default values but omits unset directives', () => {
    const lines = rewriteConfig('', newConfig(), { users, force: true }).split('\n');
    const written = new Set(lines.map((line) => line.split(' ')[0]));
    expect(['maxmemory', 'hz', 'client-output-buffer-limit', 'user'].filter((name) => !written.has(name))).toEqual([]);
    expect(['bind', 'replicaof', 'unixsocket', 'requirepass'].filter((name) => written.has(name))).toEqual([]);
  });

  test('omits the replicaof directive in cluster mode', () => {
    const config = configOf('replicaof 127.0.0.1 1\n');
    const text = (of: Config): string => rewriteConfig('replicaof 1.1.1.1 1\n', of, { users, force: false });
    expect(text(config)).toContain('replicaof 127.0.0.1 1');
    expect(text(configOf('cluster-enabled yes\n'))).not.toContain('replicaof');
  });
});

describe('process title', () => {
  test.each([
    ['', 'sextet-server *:6379'],
    ['cluster-enabled yes\nbind 127.0.0.1\nport 7000\n', 'sextet-server 127.0.0.1:7000 [cluster]'],
    ['port 0\nunixsocket /s\n', 'sextet-server unixsocket:/s'],
    ['proc-title-template "{{a {port} {config-file} {tls-port}{unixsocket}"\n', '{a 6379 /r.conf 0'],
  ])('the configuration %j produces the title %s', (file, title) =>
    expect(procTitle(configOf(file), 'sextet-server')).toBe(title),
  );

  test('expandTitle() returns null for an invalid template', () => {
    expect(['{', 'a{b', '{no}'].map((template) => expandTitle(template, () => null))).toEqual([null, null, null]);
  });
});

describe('unimplemented features', () => {
  test('each unimplemented directive that is set gets one warning', () => {
    const names = (file: string): string[] =>
      unsupportedWarnings(configOf(file)).map((line) => line.split("'")[1] ?? line);
    expect(names('save ""\n')).toEqual([]);
    expect(names('')).toEqual([]);
    expect(names('appendonly yes\nsave ""\nio-threads 4\nactivedefrag yes\n')).toEqual(['io-threads']);
  });

  test('modules that are not built in prevent startup', () => {
    expect(startRefusal(configOf(''))).toBe(null);
    expect(startRefusal(configOf('loadmodule /m.so\n'))).toEqual([
      expect.stringMatching(/^Module .m.so failed to load: only rejson.so, redisbloom.so, .* are built in$/),
      "Can't start without the module /m.so",
    ]);
    expect(startRefusal(configOf('a.b c\n'))?.[0]).toContain('Module Configuration detected');
  });
});
