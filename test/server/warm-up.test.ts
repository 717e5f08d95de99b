/** Lua is prepared while a new server is idle, and clients cannot tell. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { Interpreter } from '../../src/scripting/interpreter.js';
import { TestNode } from '../support/test-node.js';

const LONG_ENOUGH_MS = 500;

afterEach(() => void vi.restoreAllMocks());

/** `luaModule` is called whenever the server begins to create a Lua instance. */
function start(...conf: string[]) {
  const server = new TestNode(...conf);
  const luaModule = vi.spyOn(server.host as { luaModule(): unknown }, 'luaModule');
  return { server, client: server.connect(), luaModule };
}

function prepared(...conf: string[]) {
  const started = start(...conf);
  for (const _ of started.server.node.scripting.prepare());
  started.luaModule.mockClear();
  return started;
}

describe('a prepared engine', () => {
  test('serves the first script, even after SCRIPT FLUSH', () => {
    const { client, luaModule } = prepared();
    client.cmd('SCRIPT FLUSH');
    expect(client.run('EVAL', 'return cjson.encode(ARGV)', '0', 'a')).toBe('$5\r\n["a"]\r\n');
    expect(luaModule).not.toHaveBeenCalled();
  });

  test('changes no statistics and no random numbers', () => {
    const observe = ({ client }: ReturnType<typeof start>): string[] => [
      client.cmd('INFO everything'),
      client.cmd('MEMORY STATS'),
      client.run('EVAL', 'return math.random(1000000)', '0'),
    ];
    expect(observe(prepared())).toEqual(observe(start()));
  });

  test('is not used after lua-enable-deprecated-api has changed', () => {
    const { client } = prepared('compat valkey-9', 'enable-protected-configs yes');
    expect(client.cmd('CONFIG SET lua-enable-deprecated-api yes')).toBe('+OK\r\n');
    expect(client.run('EVAL', 'return type(getfenv)', '0')).toBe('$8\r\nfunction\r\n');
  });

  test('stops at the lines of a debugged script', () => {
    const { client, server } = prepared();
    client.cmd('SCRIPT DEBUG SYNC');
    const reply = client.run('EVAL', 'return 1', '0');
    server.advance(10);
    expect(reply + client.take()).toContain('Stopped at 1');
  });

  test('is abandoned if a script arrives between any two steps', () => {
    const stepCount = [...start().server.node.scripting.prepare()].length;
    for (let done = 0; done <= stepCount; done++) {
      const { server, client } = start();
      const steps = server.node.scripting.prepare();
      for (let i = 0; i < done; i++) steps.next();
      expect(client.run('EVAL', 'return 7', '0')).toBe(':7\r\n');
      expect(steps.next().done).toBe(true);
    }
  });

  test('is given up if a sample runs out of memory', () => {
    const { server, client, luaModule } = start();
    vi.spyOn(Interpreter.prototype, 'begin').mockReturnValueOnce('not enough memory');
    for (const _ of server.node.scripting.prepare());
    expect(client.run('EVAL', 'return 1', '0')).toBe(':1\r\n');
    expect(luaModule).toHaveBeenCalledTimes(2);
  });

  test('leaves it to the first script to report that Lua cannot be started', () => {
    const { server, client, luaModule } = start();
    luaModule.mockImplementation(() => {
      throw new Error('no WebAssembly');
    });
    for (const _ of server.node.scripting.prepare());
    expect(client.run('EVAL', 'return 1', '0')).toContain('Cannot create the Lua interpreter: no WebAssembly');
  });
});

describe('the warm-up', () => {
  /** Returns a function that starts servers as if in a new process. */
  async function newProcess() {
    vi.resetModules();
    const { warmUp } = await import('../../src/server/warm-up.js');
    return (process = {}) => {
      const started = start();
      const { node, host } = started.server;
      Object.assign(host.process, process);
      return { ...started, timer: warmUp(node, (ms, run) => host.after(ms, run)) };
    };
  }

  function warmsUp({ server, luaModule }: ReturnType<typeof start>): boolean {
    server.advance(LONG_ENOUGH_MS);
    return luaModule.mock.calls.length > 0;
  }

  test('waits while commands arrive', async () => {
    const started = (await newProcess())();
    for (let ms = 0; ms < LONG_ENOUGH_MS; ms += 5) {
      started.client.cmd('PING');
      started.server.advance(5);
    }
    expect(started.luaModule).not.toHaveBeenCalled();
    expect(warmsUp(started)).toBe(true);
  });

  test('waits while other code of the process runs', async () => {
    let [activeMs, stepMs] = [0, 5];
    const started = (await newProcess())({ eventLoop: () => ({ activeMs: (activeMs += stepMs) }) });
    expect(warmsUp(started)).toBe(false);
    stepMs = 0;
    expect(warmsUp(started)).toBe(true);
  });

  test('runs for one server of a process, or for the next if that one stops early', async () => {
    const startServer = await newProcess();
    const first = startServer();
    first.timer.cancel();
    const second = startServer();
    expect([first, second].map(warmsUp)).toEqual([false, true]);
    second.timer.cancel();
    expect(warmsUp(startServer())).toBe(false);
  });

  test('does not run if the address space is limited', async () => {
    expect(warmsUp((await newProcess())({ canAllocate: () => true }))).toBe(false);
  });
});
