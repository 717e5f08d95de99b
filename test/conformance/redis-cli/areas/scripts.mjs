/** Lua scripts from files, and the debugger. */
import { check } from '../session.mjs';

const WRITE = "local n = redis.call('incrby', KEYS[1], 41)\nreturn n + 1\n";

const script = (name, source, args, expected) =>
  check(name, (t) => {
    t.write('script.lua', source);
    return t.prints(`--no-raw --eval script.lua ${args}`, expected);
  });

const debugged = (name, option, ending, value) =>
  check(name, async (t) => {
    t.write('script.lua', WRITE);
    await t.call('SCRIPT DEBUG NO'); // the client ignores an error, and runs the script
    const call = t.profile === 'valkey-9' ? '<command>' : '<redis>';
    const expected = [/Stopped at 1, .*\n-> 1 +local n/, `${call} incrby cli:n 41\n<reply> 41`, /-> 2 +return/];
    await t.prints(`${option} --eval script.lua cli:n`, [...expected, '(integer) 42', ending], {
      input: 's\nc\n',
    });
    await t.holds('GET cli:n', value);
  });

export const SCRIPTS = {
  name: 'eval',
  about: '--eval, --ldb and --ldb-sync-mode',
  checks: [
    script(
      'a comma separates keys from arguments',
      'return {#KEYS, KEYS[1], KEYS[2], #ARGV, ARGV[1], ARGV[3]}',
      'cli:a cli:b , first second 3',
      '1) (integer) 2\n2) "cli:a"\n3) "cli:b"\n4) (integer) 3\n5) "first"\n6) "3"',
    ),
    check('a script writes', async (t) => {
      t.write('script.lua', WRITE);
      await t.prints('--eval script.lua cli:n', '42');
      await t.holds('GET cli:n', '41');
    }),
    script(
      'Lua values become replies',
      "return {3.9, false, {ok='FINE'}, {'x'}, nil, 'lost'}",
      '',
      '1) (integer) 3\n2) (nil)\n3) FINE\n4) 1) "x"',
    ),
    check('a failed command ends the script', async (t) => {
      t.write('script.lua', "redis.call('incr', KEYS[1])\nredis.call('set', KEYS[1], 'after')");
      await t.prints('--eval script.lua cli:k', /^ERR .*value is not an integer.*$/, { given: ['SET cli:k v'] });
      await t.holds('GET cli:k', 'v');
    }),
    script(
      'redis.pcall returns the error',
      "redis.call('set', KEYS[1], 'v')\nreturn 'caught ' .. redis.pcall('incr', KEYS[1]).err",
      'cli:k',
      '"caught ERR value is not an integer or out of range"',
    ),
    script('a status reply', "return redis.call('set', KEYS[1], 'v')", 'cli:k', 'OK'),
    script('an error reply', "return redis.error_reply('MINE went wrong')", '', '(error) MINE went wrong'),
    script('a syntax error', 'return (', '', /^\(error\) ERR Error compiling script .*user_script:1: /),
    debugged('--ldb steps through a script and rolls it back', '--ldb', 'dataset changes rolled back', null),
    debugged('--ldb-sync-mode keeps the changes', '--ldb-sync-mode', '(Lua debugging session ended)', '41'),
  ],
};
