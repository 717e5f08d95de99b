/**
 * Turns the Lua function of a redis-shake file into a script for EVAL.
 *
 * redis-shake runs it in gopher-lua with all standard libraries. Here it has those of a Redis script, and the part of
 * `os` that reads the clock and the environment. Any use of the rest is an error that names it.
 */
import { UserError } from '../../system/user-error.js';

const OS_FUNCTIONS = ['os.time', 'os.clock', 'os.difftime', 'os.getenv'];
const MISSING_GLOBALS = ['io', 'debug', 'package', 'channel', 'require', 'module', 'dofile', 'loadfile'];
const UNAVAILABLE = `is not available; of the system libraries, a function has only ${OS_FUNCTIONS.join(', ')}`;
const STRING_OR_COMMENT = /(?:--)?\[(=*)\[.*?\]\1\]|--[^\n]*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/gs;
/** The functions of `io` and `os` in gopher-lua that are missing here, and `os.time` with a date. */
const MISSING_FUNCTIONS = [
  /io\.(open|close|read|write|lines|flush|input|output|popen|tmpfile|type|stdin|stdout|stderr)\b/,
  /os\.(date|execute|exit|remove|rename|setenv|setlocale|tmpname)\b/,
  /os\.time(?=\s*\(?\s*\{)/,
];
/** One dot before the name makes it a field of the user's table. Two dots are a concatenation. */
const MISSING_CALL = new RegExp(`(?<!\\w|[^.]\\.)(${MISSING_FUNCTIONS.map(({ source }) => source).join('|')})`);

/**
 * The script's arguments are the database, the group, the name, the number of keys, each key's index and slot, and then
 * the command. It returns the calls and the log lines. The user's code comes first, so that its line numbers are right.
 */
export function scriptOf(code: string, environment: NodeJS.ProcessEnv): Buffer {
  // The script would fail at the first command, when the target may already have been emptied.
  const [missing] = MISSING_CALL.exec(code.replace(STRING_OR_COMMENT, ' ')) ?? [];
  if (missing !== undefined)
    throw new UserError(`filter.function: ${missing === 'os.time' ? 'os.time with a date' : missing} ${UNAVAILABLE}.`);
  const variables = code.includes('getenv') ? Object.entries(environment) : [];
  const fields = variables.map(([name, value]) => (value ? `[${quoted(name)}] = ${quoted(value)},` : ''));
  return Buffer.from(`local function user() ${code}
end
local calls, logs = {}, {}
local count = tonumber(ARGV[4])
local env = { DB = tonumber(ARGV[1]), GROUP = ARGV[2], CMD = ARGV[3] }
env.KEYS, env.KEY_INDEXES, env.SLOTS, env.ARGV, env._G = {}, {}, {}, {}, env
for i = 5 + 2 * count, #ARGV do env.ARGV[#env.ARGV + 1] = ARGV[i] end
for i = 1, count do
  env.KEY_INDEXES[i], env.SLOTS[i] = tonumber(ARGV[3 + 2 * i]), tonumber(ARGV[4 + 2 * i])
  env.KEYS[i] = env.ARGV[env.KEY_INDEXES[i]]
end
-- gopher-lua writes every digit of an integer, where Lua 5.1 changes to an exponent after 14.
local function text(value)
  if type(value) == 'number' and value % 1 == 0 and math.abs(value) >= 1e14 and math.abs(value) < 2 ^ 63 then
    return string.format('%.0f', value)
  end
  return tostring(value)
end
env.tostring = text
env.shake = {
  call = function(db, argv)
    local call = { text(db) }
    for i = 1, #argv do call[i + 1] = text(argv[i]) end
    calls[#calls + 1] = call
  end,
  log = function(value) logs[#logs + 1] = text(value) end,
}
env.print = env.shake.log
local function refuse(name) error(name .. ' ${UNAVAILABLE}', 3) end
local function library(name, functions)
  return setmetatable(functions, {
    __index = function(_, member) refuse(name .. '.' .. tostring(member)) end,
    __call = function() refuse(name) end,
  })
end
local function global(_, name)
  if name == 'os' then
    return library(name, {
      time = function(date)
        if date ~= nil then refuse('os.time with a date') end
        return tonumber(redis.call('TIME')[1])
      end,
      clock = os.clock,
      difftime = function(later, earlier) return later - earlier end,
      getenv = function(variable)
        return ({ ${fields.join('')} })[variable]
      end,
    })
  end
  if ${MISSING_GLOBALS.map((name) => `name == '${name}'`).join(' or ')} then return library(name, {}) end
  if name ~= 'redis' then return rawget(_G, name) end
end
setfenv(user, setmetatable(env, { __index = global }))()
return { calls, logs }`);
}

function quoted(text: string): string {
  return `"${[...Buffer.from(text)].map((byte) => `\\${byte}`).join('')}"`;
}
