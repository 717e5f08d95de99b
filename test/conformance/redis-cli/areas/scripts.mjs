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
    const call = t.client.family === 'valkey' ? '<command>' : '<redis>';
    const expected = [/Stopped at 1, .*\n-> 1 +local n/, `${call} incrby cli:n 41\n<reply> 41`, /-> 2 +return/];
    await t.prints(`${option} --eval script.lua cli:n`, [...expected, '(integer) 42', ending], { input: 's\nc\n' });
    await t.holds('GET cli:n', value);
  });

export const SCRIPTS = {
  name: 'eval',
  about: '--eval, --ldb and --ldb-sync-mode',
  checks: [
    script(
      'a comma separates keys from arguments',
      'return {#KEYS, KEYS[2], ARGV[1]}',
      'cli:a cli:b , first',
      '1) (integer) 2\n2) "cli:b"\n3) "first"',
    ),
    check('a script writes', async (t) => {
      t.write('script.lua', WRITE);
      await t.prints('--eval script.lua cli:n', '42');
      await t.holds('GET cli:n', '41');
    }),
    script('an error reply', "return redis.error_reply('MINE went wrong')", '', '(error) MINE went wrong'),
    script('a syntax error', 'return (', '', /^\(error\) ERR Error compiling script .*user_script:1: /),
    debugged('--ldb steps through a script and rolls it back', '--ldb', 'dataset changes rolled back', null),
    debugged('--ldb-sync-mode keeps the changes', '--ldb-sync-mode', '(Lua debugging session ended)', '41'),
  ],
};
