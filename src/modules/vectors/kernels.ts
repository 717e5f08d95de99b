/**
 * The SIMD loops that compare vectors, in the WebAssembly text format. They are assembled on first use.
 *
 * `widen` converts one vector, the target, to the lanes in which the arithmetic is done. `compare` then compares the
 * target with a batch of vectors, whose addresses it replaces with the results. Vectors are padded with zeros to a
 * multiple of 16 bytes.
 */
import { assembleModule } from '../../base/wasm-assembler.js';
import { MissingFeatureError } from '../../keyspace/memory/segment-pool.js';

export interface Kernel {
  widen(vector: number, bytes: number, target: number): void;
  /** The batch has 8 bytes for each vector and starts at address 0. */
  compare(target: number, bytes: number, batchEnd: number): void;
}

type Lanes = 'f32x4' | 'f64x2' | 'i32x4';

interface Element {
  readonly bits: number;
  readonly lanes: Lanes;
  /** The number of bytes that fill one register, and the code that loads them. */
  readonly step: number;
  readonly load: (address: string) => string;
}

const splat = (bits: number): string => `(i32x4.splat (i32.const ${bits | 0}))`;
const plain = (address: string): string => `(v128.load ${address})`;
const shifted = (address: string, by: number): string => `(i32x4.shl (v128.load16x4_s ${address}) (i32.const ${by}))`;
/** Moves the sign, exponent and fraction into place, and multiplies by 2^112 to correct the exponent's bias. */
const half = (address: string): string =>
  `(f32x4.mul (v128.and ${shifted(address, 13)} ${splat(0x8fffe000)}) ${splat(0x77800000)})`;

// biome-ignore format: a table
export const ELEMENTS = {
  FLOAT32:  { bits: 32, lanes: 'f32x4', step: 16, load: plain },
  FLOAT64:  { bits: 64, lanes: 'f64x2', step: 16, load: plain },
  FLOAT16:  { bits: 16, lanes: 'f32x4', step: 8,  load: half },
  BFLOAT16: { bits: 16, lanes: 'f32x4', step: 8,  load: (address: string): string => shifted(address, 16) },
  INT8:     { bits: 8,  lanes: 'i32x4', step: 8,  load: (address: string): string => `(v128.load8x8_s ${address})` },
  UINT8:    { bits: 8,  lanes: 'i32x4', step: 8,  load: (address: string): string => `(v128.load8x8_u ${address})` },
  BIT:      { bits: 1,  lanes: 'i32x4', step: 16, load: plain },
} as const satisfies Record<string, Element>;

export type ElementType = keyof typeof ELEMENTS;

/** What is summed over two vectors. `squares` is for floating-point types, and `hamming` for bits. */
const TERMS = {
  dot: (lanes: Lanes, a: string, b: string): string =>
    `(${lanes}.${lanes === 'i32x4' ? 'dot_i16x8_s' : 'mul'} ${a} ${b})`,
  squares: (lanes: Lanes, a: string, b: string): string =>
    `(${lanes}.mul (local.tee $difference (${lanes}.sub ${a} ${b})) (local.get $difference))`,
  hamming: (_: Lanes, a: string, b: string): string =>
    `(i32x4.extadd_pairwise_i16x8_u (i16x8.extadd_pairwise_i8x16_u (i8x16.popcnt (v128.xor ${a} ${b}))))`,
};

export type Operation = keyof typeof TERMS;

const advance = (local: string, by: number): string =>
  `(local.set ${local} (i32.add (local.get ${local}) (i32.const ${by})))`;
const each = (code: (i: number) => string): string => [0, 1, 2, 3].map(code).join(' ');
const below = (a: string, b: string): string => `(i32.lt_u (local.get ${a}) (local.get ${b}))`;
const whileBelow = (a: string, b: string, body: string): string =>
  `(if ${below(a, b)} (then (loop $while ${body} (br_if $while ${below(a, b)}))))`;

/** The sum of the lanes of a local, as a double. */
function total(lanes: Lanes, local: string): string {
  const add = `${lanes.slice(0, 3)}.add`;
  const lane = (i: number): string => `(${lanes}.extract_lane ${i} (local.get ${local}))`;
  const two = `(${add} ${lane(0)} ${lane(1)})`;
  if (lanes === 'f64x2') return two;
  return `(${lanes === 'f32x4' ? 'f64.promote_f32' : 'f64.convert_i32_s'} (${add} (${add} ${two} ${lane(2)}) ${lane(3)}))`;
}

function widen({ load, step }: Element): string {
  return `
    (param $vector i32) (param $bytes i32) (param $target i32)
    (loop $next
      (v128.store (local.get $target) ${load('(local.get $vector)')})
      ${advance('$vector', step)} ${advance('$target', 16)} ${advance('$bytes', -step)}
      (br_if $next (local.get $bytes)))`;
}

/** Prepares a loop over the vector at `$a0`. */
const START_SUMS = `
  (local.set $b (local.get $target))
  (local.set $end (i32.add (local.get $a0) (local.get $bytes)))
  ${each((i) => `(local.set $sum${i} ${splat(0)})`)}`;

/**
 * Compares four vectors at a time while the batch has that many. Their cache misses overlap, and they share the loads
 * of the target. Only integers allow this: a floating-point sum would depend on the vector's position in the batch.
 */
function compareGroups({ lanes, load, step }: Element, operation: Operation): string {
  const term = (i: number, part: number): string =>
    TERMS[operation](lanes, load(`offset=${part * step} (local.get $a${i})`), '(local.get $part)');
  const accumulate = (part: number): string => `
    (local.set $part ${plain(`offset=${part * 16} (local.get $b)`)})
    ${each((i) => `(local.set $sum${i} (i32x4.add (local.get $sum${i}) ${term(i, part)}))`)}`;
  // A longer loop body has more values than V8 can keep in registers.
  const sixteenBytes = `
    ${accumulate(0)} ${step === 8 ? accumulate(1) : ''}
    ${each((i) => advance(`$a${i}`, 16))} ${advance('$b', (16 / step) * 16)}`;
  const oneGroup = `
    ${each((i) => `(local.set $a${i} (i32.load offset=${i * 8} (local.get $item)))`)}
    ${START_SUMS}
    ${whileBelow('$a0', '$end', sixteenBytes)}
    ${each((i) => `(f64.store offset=${i * 8} (local.get $item) ${total(lanes, `$sum${i}`)})`)}
    ${advance('$item', 32)}`;
  return `
    (local.set $groupsEnd (i32.and (local.get $batchEnd) (i32.const -32)))
    ${whileBelow('$item', '$groupsEnd', oneGroup)}`;
}

/** Four sums are kept, so that an addition does not wait for the previous one. */
function compare(element: Element, operation: Operation): string {
  const { lanes, load, step } = element;
  const addTo = (i: number, value: string): string =>
    `(local.set $sum${i} (${lanes}.add (local.get $sum${i}) ${value}))`;
  const accumulate = (i: number): string =>
    addTo(
      i,
      TERMS[operation](lanes, load(`offset=${i * step} (local.get $a0)`), plain(`offset=${i * 16} (local.get $b)`)),
    );
  const next = (parts: number): string => `${advance('$a0', parts * step)} ${advance('$b', parts * 16)}`;
  const oneVector = `
    (local.set $a0 (i32.load (local.get $item)))
    (local.set $foursEnd (i32.add (local.get $a0) (i32.and (local.get $bytes) (i32.const ${-4 * step}))))
    ${START_SUMS}
    ${whileBelow('$a0', '$foursEnd', `${each(accumulate)} ${next(4)}`)}
    ${whileBelow('$a0', '$end', `${accumulate(0)} ${next(1)}`)}
    ${addTo(0, '(local.get $sum1)')} ${addTo(2, '(local.get $sum3)')} ${addTo(0, '(local.get $sum2)')}
    (f64.store (local.get $item) ${total(lanes, '$sum0')})
    ${advance('$item', 8)}`;
  return `
    (param $target i32) (param $bytes i32) (param $batchEnd i32)
    (local $item i32) (local $b i32) (local $end i32) (local $foursEnd i32) (local $groupsEnd i32)
    (local $difference v128) (local $part v128) ${each((i) => `(local $a${i} i32) (local $sum${i} v128)`)}
    ${lanes === 'i32x4' ? compareGroups(element, operation) : ''}
    ${whileBelow('$item', '$batchEnd', oneVector)}`;
}

/** Compiled code is immutable, so all servers of a process share it. */
const compiled = new Map<string, WebAssembly.Module>();

/** Throws `MissingFeatureError` under --jitless, and on an x86 CPU without SSE4.1. */
export function compileKernel(type: ElementType, operation: Operation): WebAssembly.Module {
  const name = `${type} ${operation}`;
  if (!compiled.has(name)) {
    const functions = { widen: widen(ELEMENTS[type]), compare: compare(ELEMENTS[type], operation) };
    const binary = assembleModule(functions);
    try {
      compiled.set(name, new WebAssembly.Module(binary));
    } catch (error) {
      throw new MissingFeatureError('Vectors need WebAssembly with SIMD, which this runtime lacks', error);
    }
  }
  return compiled.get(name)!;
}
