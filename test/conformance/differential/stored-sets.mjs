/**
 * Since Redis 7.2, SUNIONSTORE, SINTERSTORE and SDIFFSTORE can fill a listpack while they iterate over a hash table.
 * The order of that listpack differs between two runs of the real server. So does the encoding, if the integers can
 * overflow an intset before the first other member arrives.
 *
 * Scripts around the command rebuild such a result in sorted order on both servers. Later commands and copies
 * can then be compared exactly. A result that comes from listpacks and intsets stays as it is.
 */

/** Runs first, because the destination may be a source. Leaves what can vary in the key `varies`. */
const INSPECT_SOURCES = `
  local command, maxIntsetEntries = ARGV[1], tonumber(ARGV[2])
  local smallest = math.huge
  for i = 2, #KEYS do
    local size = redis.pcall('SCARD', KEYS[i])
    if type(size) ~= 'number' then return end
    smallest = math.min(smallest, size)
  end
  local isRandom, integers = false, 0
  for i = 2, command == 'SDIFFSTORE' and 2 or #KEYS do
    local members = redis.call('SMEMBERS', KEYS[i])
    if command ~= 'SINTERSTORE' or #members == smallest then
      isRandom = isRandom or redis.call('OBJECT', 'ENCODING', KEYS[i]) == 'hashtable'
      for _, member in ipairs(members) do integers = integers + (member:find('^%-?%d+$') and 1 or 0) end
    end
  end
  local mayOverflow = command ~= 'SINTERSTORE' and integers > maxIntsetEntries
  if isRandom then redis.call('SET', 'varies', mayOverflow and 'encoding' or 'order') end`;

/** Returns the original encoding for comparison, unless it can vary. 128 is `set-max-listpack-entries`. */
const SORT_RESULT = `
  local varies = redis.call('GETDEL', 'varies')
  if not varies or redis.call('SCARD', KEYS[1]) > 128 then return end
  local encoding, members = redis.call('OBJECT', 'ENCODING', KEYS[1]), redis.call('SMEMBERS', KEYS[1])
  if not encoding or encoding == 'intset' then return end
  table.sort(members)
  redis.call('DEL', KEYS[1])
  redis.call('SADD', KEYS[1], unpack(members))
  return varies == 'order' and encoding`;

/** The request, between the two scripts if it stores a set. */
export function withSortedResult(args, maxIntsetEntries) {
  const [name, ...keys] = args;
  if (!/^S(UNION|INTER|DIFF)STORE$/i.test(name) || keys.length < 2) return [args];
  const evaluate = (script) => ['EVAL', script, String(keys.length), ...keys, name.toUpperCase(), maxIntsetEntries];
  return [evaluate(INSPECT_SOURCES), args, evaluate(SORT_RESULT)];
}
