/**
 * The script sandbox, written in Lua. It defines the available globals and makes them read-only.
 *
 *   script ─▶ globals ─▶ string, table, math, coroutine, redis, cjson, cmsgpack, struct, bit
 *             │          every table that scripts share is read-only (wasm/lua-read-only.ts)
 *             └ reading an undefined global is an error, as in Redis
 *
 * A hook suspends a long-running script by yielding its coroutine. Lua 5.1 cannot yield across pcall, and a yield
 * inside one of the script's own coroutines only returns to the code that resumed it. The sandbox therefore
 * reimplements pcall and coroutines so that they pass the hook's yield outward. The hook yields no values, while the
 * script's own yields start with `MARK`. Inside a callback from C (gsub, sort, a metamethod) nothing can yield, and the
 * script keeps running.
 *
 * As in Redis 7.0, when the error is a table with an `err` field, pcall returns that message instead of the table.
 */

export const SANDBOX_NAME = '=sandbox';

export const SANDBOX = `
local libraries, can_yield, is_lua, guard, freeze, protector, random, seed, has_old_names = ...
local next, setmetatable, type, error, select, tostring = next, setmetatable, type, error, select, tostring
local create, resume, yield, status, running =
  coroutine.create, coroutine.resume, coroutine.yield, coroutine.status, coroutine.running

-- ── coroutines that the hook can suspend ──

local MARK, REFUSED = {}, {}
-- Threads hidden from the script: those of pcall (mapped to their caller), and the script's own (mapped to false).
-- The values are weak too, because pcall keeps a thread, which must not keep its last caller alive.
local hidden = setmetatable({}, { __mode = 'kv' })

-- Coroutines that a hook has suspended. To the script they are running, so the debugger's eval must not resume them.
local interrupted = setmetatable({}, { __mode = 'k' })

local function go_on(thread, ok, ...)
  if not ok or status(thread) == 'dead' then return ok, ... end
  if (...) == MARK then return ok, select(2, ...) end
  if can_yield() then
    interrupted[thread] = true
    yield()
    interrupted[thread] = nil
  end
  return go_on(thread, resume(thread))
end

-- Like go_on, for pcall. As in Lua 5.1, the script's own yields cannot cross a pcall.
local function protect_on(thread, ok, ...)
  if not ok or status(thread) == 'dead' then return ok, ... end
  if (...) == MARK then return protect_on(thread, resume(thread, REFUSED)) end
  if can_yield() then yield() end
  return protect_on(thread, resume(thread))
end

local protect = protector(protect_on, hidden)

-- If the err field is not a string, it is returned after the table, because Redis leaves it on the stack.
local function unwrap(ok, ...)
  if ok then return ok, ... end
  local e = ...
  if type(e) ~= 'table' then return ok, e end
  local text = e.err
  if type(text) == 'string' or type(text) == 'number' then return ok, text end
  return ok, e, text
end

-- A failing handler is called again with its own error, up to Redis' C stack limit.
local function handle(handler, ok, ...)
  if ok then return ok, ... end
  local value = ...
  for _ = 1, type(handler) == 'function' and 221 or 0 do
    ok, value = protect(handler, value)
    if ok then return false, value end
  end
  return false, 'error in error handling'
end

local function resumed(...)
  if (...) == REFUSED then error('attempt to yield across metamethod/C-call boundary', 0) end
  return ...
end

local function results(ok, ...)
  if ok then return ... end
  error((...), 0)
end

-- Functions that are C functions in Redis. Each maps to a C function, so coroutine.create rejects it.
local in_c = {}
local threads = { create = guard(create, in_c, 'create'), status = status }
function threads.yield(...) return resumed(yield(MARK, ...)) end
function threads.resume(thread, ...)
  if interrupted[thread] then return false, 'cannot resume normal coroutine' end
  return go_on(thread, resume(thread, ...))
end
function threads.wrap(f)
  if in_c[f] or not is_lua(f) then error("bad argument #1 to 'wrap' (Lua function expected)", 2) end
  local thread = create(f)
  return function(...) return results(threads.resume(thread, ...)) end
end
function threads.running()
  local thread = running()
  while thread and hidden[thread] do thread = hidden[thread] end
  return thread and hidden[thread] == nil and thread or nil
end

-- ── globals ──

local globals = {}
for _, name in ipairs { 'assert', 'collectgarbage', 'error', 'gcinfo', 'getmetatable', 'ipairs', 'next', 'pairs',
  'rawequal', 'rawget', 'rawset', 'select', 'setmetatable', 'tonumber', 'tostring', 'type', 'unpack', '_VERSION' } do
  globals[name] = _G[name]
end

globals.pcall = protector(function(...) return unwrap(protect_on(...)) end, hidden)
function globals.xpcall(...)
  local f, handler = ...
  if select('#', ...) < 2 then error("bad argument #2 to 'xpcall' (value expected)", 2) end
  return handle(handler, protect(f))
end

in_c[globals.xpcall] = type
for _, name in ipairs { 'yield', 'resume', 'wrap', 'running' } do in_c[threads[name]] = type end

globals.loadstring = guard(loadstring, globals, 'load')
function globals.load(read, name)
  local parts = {}
  while true do
    local part = read()
    if part == nil or part == '' then break end
    if type(part) ~= 'string' then return nil, 'reader function must return a string' end
    parts[#parts + 1] = part
  end
  return globals.loadstring(table.concat(parts), name or '=(load)')
end

-- lua-enable-deprecated-api
if has_old_names then
  globals.newproxy, globals.getmetatable = newproxy, guard(getmetatable, nil, 'metatable')
  globals.getfenv, globals.setfenv = guard(getfenv, globals, 'getfenv'), guard(setfenv, nil, 'setfenv')
end

math.random, math.randomseed = random, seed

globals.string, globals.table, globals.math = freeze(string), freeze(table), freeze(math)
freeze(getmetatable(''))
globals.coroutine = freeze(threads)
if libraries.array_metatable then freeze(rawset(libraries.array_metatable, '__is_cjson_array', true)) end
libraries.array_metatable = nil
for name, library in next, libraries do globals[name] = freeze(library) end
function globals.__redis__err__handler(e) return e end
local is_valkey = libraries.redis and libraries.redis.SERVER_NAME
if is_valkey then globals.server, globals.__server__err__handler = globals.redis, globals.__redis__err__handler end

local function miss(_, name)
  error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
end
local strict = freeze { __index = miss }
local function seal(t) return freeze(setmetatable(t, strict)) end
globals._G = globals
seal(globals)

-- While a function library loads, this redis table is its only global. Functions therefore get an empty environment,
-- whose metatable switches between the two sets of globals.
local function offer(redis)
  local switch = freeze { __index = globals }
  return freeze(setmetatable({}, switch)), switch, seal { redis = seal(redis), server = is_valkey and redis or nil }
end

return globals, function(thread) hidden[thread] = false end, offer
`;
