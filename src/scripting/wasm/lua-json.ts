/**
 * The common cases of cjson.decode and cjson.encode, as functions that lua-code.ts adds to the Lua binary.
 *
 * They never report an error. A function *declines* its input by returning 0, and the general code in
 * libraries/json-decoder.ts or libraries/json-encoder.ts then starts again. lua-layout.ts has the structure offsets.
 *
 * HOT path (benchmarks: scripts, jobs).
 */
import { TYPE } from '../lua.js';
import {
  NODE_BYTES,
  STATE_TOP,
  STRING_DATA,
  STRING_LENGTH,
  TABLE_ARRAY,
  TABLE_ARRAY_LENGTH,
  TABLE_FLAGS,
  TABLE_LAST_FREE,
  TABLE_METATABLE,
  TABLE_NODES,
  TABLE_NODES_LOG,
  VALUE_BYTES,
  VALUE_TYPE,
  VALUE_UPPER_HALF,
} from './lua-layout.js';
import { type AddedSource, advance, char, copyValue, plus, typeOf, whileTrue } from './lua-macros.js';
import {
  FIRST_ADDED,
  LUA_CHECKSTACK,
  LUA_CREATETABLE,
  LUA_PUSHLSTRING,
  LUA_RAWSET,
  LUA_RAWSETI,
  LUAH_SETSTR,
  NUMBER_FORMAT,
  PUSH_JSON_SCALAR,
  SPRINTF,
  TAKES_2,
  TAKES_3,
  TAKES_4,
} from './lua-symbols.js';

/** The added functions, in the order of `JSON_FUNCTIONS`. */
const [DECODE, DECODE_TABLE, BUILD_LIST, BUILD_OBJECT, ENCODE, ENCODE_TABLE] = [0, 1, 2, 3, 4, 5].map(
  (i) => FIRST_ADDED + i,
);

/** A value and a key, on the stack or as a table's node. */
const PAIR_BYTES = NODE_BYTES;

const declineIf = (condition: string): string => `(if ${condition} (then (return 0)))`;
const isOneOf = (name: string, chars: string): string =>
  [...chars].map((each) => `(i32.eq ${name} ${char(each)})`).reduce((a, b) => `(i32.or ${a} ${b})`);
const second = (pair: string): string => plus(pair, VALUE_BYTES);
const fourBytes = (text: string): number => Buffer.from(text).readInt32LE();

// ── decoding ────────────────────────────────────────────────────────────────

/** This many elements of a table wait on the stack, so that the table is allocated once. A power of two. */
const MAX_WAITING = 16;
/** Integers of up to this many digits are exact as doubles. */
const MAX_DIGITS = 15;

const READ_BYTE = '(local.tee $byte (i32.load8_u $at))';
/** Moves `$at` past white space and loads `$byte`. */
const SKIP_SPACE = `(loop $space (if (i32.lt_u ${READ_BYTE} 33) (then
  (if ${isOneOf('$byte', ' \n\r\t')} (then ${advance('$at', 1)} (br $space))))))`;

const pushAndReturn = (type: number, store: string, end: string): string => `
  (local.set $top (i32.load offset=${STATE_TOP} $state))
  ${store}
  (i32.store offset=${VALUE_TYPE} $top ${type})
  (i32.store offset=${STATE_TOP} $state ${second('$top')})
  (return ${end})`;

const decodeWord = (word: string, type: number, payload: number): string => `
  (if (i32.eq $byte ${char(word)}) (then
    (br_if $other (i32.ne (i32.load ${plus('$at', word.length - 4)}) ${fourBytes(word.slice(-4))}))
    ${pushAndReturn(type, `(i32.store $top ${payload})`, plus('$at', word.length))}))`;

/** Pushes the value at `$at` and returns its end. The tokenizer reads escapes, fractions and unusual numbers. */
const decodeValue = (): string => `
  (param $state i32) (param $at i32) (param $levels i32) (local $byte i32) (local $from i32) (local $top i32)
  (local $n i64)
  ${SKIP_SPACE}
  (local.set $from $at)
  (block $other
    (if (i32.eq $byte ${char('"')}) (then
      (loop $scan
        ${advance('$at', 1)}
        (br_if $other (i32.eqz ${READ_BYTE}))
        (br_if $other (i32.eq $byte ${char('\\')}))
        (br_if $scan (i32.ne $byte ${char('"')})))
      (call ${LUA_PUSHLSTRING} $state ${plus('$from', 1)} (i32.sub $at ${plus('$from', 1)}))
      (return ${plus('$at', 1)})))
    (if ${isOneOf('$byte', '{[')} (then
      ${declineIf('(i32.eqz $levels)')}
      (return (call ${DECODE_TABLE} $state $at ${plus('$levels', -1)}))))
    (if (i32.lt_u (i32.sub $byte ${char('0')}) 10) (then
      (loop $digits
        (local.set $n (i64.add (i64.mul $n (i64.const 10)) (i64.extend_i32_u (i32.sub $byte ${char('0')}))))
        ${advance('$at', 1)}
        (br_if $other (i32.gt_u (i32.sub $at $from) ${MAX_DIGITS}))
        ;; A digit after a leading zero also ends the loop.
        (br_if $digits (i32.and (i32.lt_u (i32.sub ${READ_BYTE} ${char('0')}) 10) (i32.eqz (i64.eqz $n)))))
      (br_if $other (i32.eqz ${isOneOf('$byte', ',]}')}))
      ${pushAndReturn(TYPE.NUMBER, '(f64.store $top (f64.convert_i64_s $n))', '$at')}))
    ${decodeWord('true', TYPE.BOOLEAN, 1)}
    ${decodeWord('false', TYPE.BOOLEAN, 0)}
    ${decodeWord('null', TYPE.LIGHT_USERDATA, 0)})
  (return (call ${PUSH_JSON_SCALAR} $state $from 0))`;

const decodeNext = `(i32.eqz (local.tee $at (call ${DECODE} $state $at $levels)))`;

/** Like `decodeValue`, for the object or array whose opening bracket is at `$at`. */
const decodeTable = (): string => `
  (param $state i32) (param $at i32) (param $levels i32) (local $byte i32) (local $close i32) (local $count i32)
  (local $isObject i32)
  ${declineIf(`(i32.eqz (call ${LUA_CHECKSTACK} $state ${2 * MAX_WAITING + 2}))`)}
  (local.set $isObject (i32.eq ${READ_BYTE} ${char('{')}))
  (local.set $close (select ${char('}')} ${char(']')} $isObject))
  ${advance('$at', 1)}
  ${SKIP_SPACE}
  (if (i32.eq $byte $close) (then (call ${LUA_CREATETABLE} $state 0 0) (return ${plus('$at', 1)})))
  (loop $element
    (if $isObject (then
      ${SKIP_SPACE}
      ${declineIf(`(i32.ne $byte ${char('"')})`)}
      ${declineIf(decodeNext)}
      ${SKIP_SPACE}
      ${declineIf(`(i32.ne $byte ${char(':')})`)}
      ${advance('$at', 1)}))
    ${declineIf(decodeNext)}
    ${advance('$count', 1)}
    ${SKIP_SPACE}
    ${advance('$at', 1)}
    (block $stored
      (if (i32.gt_u $count ${MAX_WAITING}) (then
        (if $isObject (then (call ${LUA_RAWSET} $state -3) (br $stored)))
        (call ${LUA_RAWSETI} $state -2 $count)
        (br $stored)))
      (br_if $stored (i32.and (i32.ne $byte $close) (i32.ne $count ${MAX_WAITING})))
      (if $isObject (then ${declineIf(`(i32.eqz (call ${BUILD_OBJECT} $state $count))`)} (br $stored)))
      (drop (call ${BUILD_LIST} $state $count)))
    (br_if $element (i32.eq $byte ${char(',')})))
  (return (select $at 0 (i32.eq $byte $close)))`;

/** Finds the new `$table` on top of the stack, and the `$first` of the `$count` elements below it. */
const findElements = (elementBytes: number): string => `
  (local.set $table (i32.load (local.tee $top (i32.sub (i32.load offset=${STATE_TOP} $state) ${VALUE_BYTES}))))
  (local.set $next (local.tee $first (i32.sub $top (i32.mul $count ${elementBytes}))))`;
const BUILD_HEADER = `
  (param $state i32) (param $count i32) (local $table i32) (local $top i32) (local $first i32) (local $next i32)
  (local $slot i32)`;
const REPLACE_ELEMENTS = `
  ${copyValue('$first', '$top')} (i32.store offset=${STATE_TOP} $state ${second('$first')}) (return 1)`;

/** Replaces the top `$count` values with an array of them. Its size is a power of two, as if they were appended. */
const buildList = (): string => `${BUILD_HEADER}
  (call ${LUA_CREATETABLE} $state (i32.shl 1 (i32.sub 32 (i32.clz ${plus('$count', -1)}))) 0)
  ${findElements(VALUE_BYTES)}
  (local.set $slot (i32.load offset=${TABLE_ARRAY} $table))
  (loop $item
    ${copyValue('$slot', '$next')}
    ${advance('$slot', VALUE_BYTES)}
    (br_if $item (i32.ne (local.tee $next ${second('$next')}) $top)))
  ${REPLACE_ELEMENTS}`;

const findSlot = (pair: string): string => `(local.set $slot (call ${LUAH_SETSTR} $state $table (i32.load ${pair})))`;

/**
 * Replaces the top `$count` pairs of a string key and a value with a table. Declines a repeated key.
 *
 * A table that is filled key by key is rehashed at 2, 3, 5 and 9 keys. Each rehash moves the keys, and their positions
 * decide the order of `pairs` and of cjson.encode. The nodes are therefore allocated once, but the table first uses
 * only one of them, and then doubles in place. The collector does not run in between.
 */
const buildObject = (): string => `${BUILD_HEADER}
  (local $nodes i32) (local $end i32) (local $fullLog i32) (local $pair i32)
  (call ${LUA_CREATETABLE} $state 0 $count)
  ${findElements(PAIR_BYTES)}
  (local.set $fullLog (i32.load8_u offset=${TABLE_NODES_LOG} $table))
  (local.set $end ${plus(`(local.tee $nodes (i32.load offset=${TABLE_NODES} $table))`, PAIR_BYTES)})
  (i32.store offset=${TABLE_LAST_FREE} $table $end)
  (i32.store8 offset=${TABLE_NODES_LOG} $table 0)
  (i32.store8 offset=${TABLE_FLAGS} $table 0) ;; the flags of a new table say that it has no field such as __index
  (loop $insert
    (if (i32.eq (i32.sub $next $first) (i32.sub $end $nodes)) (then
      ;; The table is full. Its nodes move to the stack, over the pairs that they came from.
      (local.set $pair $first)
      (local.set $slot $nodes)
      (loop $remove
        ${copyValue('$pair', second('$slot'))}
        ${copyValue(second('$pair'), '$slot')}
        (i32.store offset=${VALUE_TYPE} $slot ${TYPE.NIL})
        (i64.store offset=${VALUE_TYPE} ${second('$slot')} (i64.const 0)) ;; the key's type and the collision chain
        ${advance('$slot', PAIR_BYTES)}
        (br_if $remove (i32.ne (local.tee $pair ${plus('$pair', PAIR_BYTES)}) $next)))
      (i32.store offset=${TABLE_LAST_FREE} $table (local.tee $end ${plus('$end', '(i32.sub $end $nodes)')}))
      (i32.store8 offset=${TABLE_NODES_LOG} $table ${plus(`(i32.load8_u offset=${TABLE_NODES_LOG} $table)`, 1)})
      (loop $reinsert ;; Lua starts with the last node
        ${advance('$pair', -PAIR_BYTES)}
        ${findSlot('$pair')}
        ${copyValue('$slot', second('$pair'))}
        (br_if $reinsert (i32.ne $pair $first)))))
    ${findSlot('$next')}
    (if ${typeOf('$slot')} (then
      (i32.store8 offset=${TABLE_NODES_LOG} $table $fullLog) ;; Lua frees this size
      (return 0)))
    ${copyValue('$slot', second('$next'))}
    (br_if $insert (i32.ne (local.tee $next ${plus('$next', PAIR_BYTES)}) $top)))
  ${REPLACE_ELEMENTS}`;

// ── encoding ────────────────────────────────────────────────────────────────

/** Each value leaves this much space: enough for a number, and for the brackets of all open tables. */
const SPARE_BYTES = 128;
/** The exponent in the upper half of a double. */
const EXPONENT = 0x7ff0_0000;

const write = (byte: number | string): string => `(i32.store8 $to ${byte}) ${advance('$to', 1)}`;
const returnWord = (word: string): string =>
  `(i32.store8 $to ${char(word)}) (i32.store ${plus('$to', word.length - 4)} ${fourBytes(word.slice(-4))})
   (return ${plus('$to', word.length)})`;
const escapeAs = (byte: string, letter: string): string =>
  `(if (i32.eq $byte ${char(byte)}) (then (local.set $byte ${char(letter)}) (br $escaped)))`;
const ENCODE_HEADER = '(param $value i32) (param $to i32) (param $limit i32) (param $levels i32)';

/** Writes a value at `$to` and returns its end. Declines rare control characters, inf, nan and a full buffer. */
const encodeValue = (): string => `${ENCODE_HEADER}
  (local $type i32) (local $at i32) (local $end i32) (local $byte i32)
  ${declineIf(`(i32.gt_u ${plus('$to', SPARE_BYTES)} $limit)`)}
  (if (i32.eq (local.tee $type ${typeOf('$value')}) ${TYPE.STRING}) (then
    (local.set $at ${plus('(i32.load $value)', STRING_DATA)})
    (local.set $end ${plus('$at', `(i32.load offset=${STRING_LENGTH} (i32.load $value))`)})
    ${declineIf(`(i32.gt_u (i32.mul (i32.sub $end $at) 2) (i32.sub $limit ${plus('$to', SPARE_BYTES)}))`)}
    ${write(char('"'))}
    (loop $next (if (i32.ne $at $end) (then
      (if (i32.or (i32.lt_u ${READ_BYTE} 32) ${isOneOf('$byte', '"/\\\x7f')}) (then
        (block $escaped
          (br_if $escaped ${isOneOf('$byte', '"/\\')})
          ${escapeAs('\n', 'n')} ${escapeAs('\r', 'r')} ${escapeAs('\t', 't')}
          (return 0))
        ${write(char('\\'))}))
      ${write('$byte')}
      ${advance('$at', 1)}
      (br $next))))
    ${write(char('"'))}
    (return $to)))
  (if (i32.eq $type ${TYPE.NUMBER}) (then
    ${declineIf(`(i32.eq (i32.and (i32.load offset=${VALUE_UPPER_HALF} $value) ${EXPONENT}) ${EXPONENT})`)}
    (call ${SPRINTF} $to ${NUMBER_FORMAT} $value)
    ${whileTrue('(i32.load8_u $to)', advance('$to', 1))}
    (return $to)))
  (if (i32.eq $type ${TYPE.TABLE}) (then
    ${declineIf('(i32.eqz $levels)')}
    (return (call ${ENCODE_TABLE} (i32.load $value) $to $limit ${plus('$levels', -1)}))))
  (if (i32.eq $type ${TYPE.BOOLEAN}) (then (if (i32.load $value) (then ${returnWord('true')})) ${returnWord('false')}))
  ${declineIf(`(i32.ne $type ${TYPE.LIGHT_USERDATA})`)}
  ${returnWord('null')}`;

const encodeNext = (value: string): string =>
  declineIf(`(i32.eqz (local.tee $to (call ${ENCODE} ${value} $to $limit $levels)))`);

/**
 * Like `encodeValue`, for the table at `$value`. Accepts an array part without holes, or string keys, but not both.
 * `$separator` is the opening bracket until an element has been written.
 */
const encodeTable = (): string => `${ENCODE_HEADER}
  (local $at i32) (local $end i32) (local $separator i32) (local $isList i32) (local $hasEnded i32)
  ${declineIf(`(i32.load offset=${TABLE_METATABLE} $value)`)}
  (local.set $separator ${char('[')})
  (local.set $at (i32.load offset=${TABLE_ARRAY} $value))
  (local.set $end ${plus('$at', `(i32.mul (i32.load offset=${TABLE_ARRAY_LENGTH} $value) ${VALUE_BYTES})`)})
  (loop $item (if (i32.ne $at $end) (then
    (block $done
      (if (i32.eqz ${typeOf('$at')}) (then (local.set $hasEnded 1) (br $done)))
      ${declineIf('$hasEnded')}
      ${write('$separator')}
      ${encodeNext('$at')}
      (local.set $separator ${char(',')}))
    ${advance('$at', VALUE_BYTES)}
    (br $item))))
  (local.set $isList (i32.eq $separator ${char(',')}))
  (local.set $separator ${char('{')})
  (local.set $at (i32.load offset=${TABLE_NODES} $value))
  (local.set $end ${plus('$at', `(i32.shl ${PAIR_BYTES} (i32.load8_u offset=${TABLE_NODES_LOG} $value))`)})
  (loop $field
    (if ${typeOf('$at')} (then
      ${declineIf(`(i32.or $isList (i32.ne ${typeOf(second('$at'))} ${TYPE.STRING}))`)}
      ${write('$separator')}
      ${encodeNext(second('$at'))}
      ${write(char(':'))}
      ${encodeNext('$at')}
      (local.set $separator ${char(',')})))
    (br_if $field (i32.ne (local.tee $at ${plus('$at', PAIR_BYTES)}) $end)))
  (if $isList (then ${write(char(']'))} (return $to)))
  (if (i32.eq $separator ${char('{')}) (then ${write('$separator')}))
  ${write(char('}'))}
  (return $to)`;

/** They must be the first functions that are added, because they call each other by index. */
// biome-ignore format: a table
export const JSON_FUNCTIONS: readonly AddedSource[] = [
  { name: 'json_decode',       type: TAKES_3, source: decodeValue },
  { name: 'json_decode_table', type: TAKES_3, source: decodeTable },
  { name: 'json_build_list',   type: TAKES_2, source: buildList },
  { name: 'json_build_object', type: TAKES_2, source: buildObject },
  { name: 'json_encode',       type: TAKES_4, source: encodeValue },
  { name: 'json_encode_table', type: TAKES_4, source: encodeTable },
];
