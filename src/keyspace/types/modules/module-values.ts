/** The module types of one server. Each is created on first use, so a server without such keys pays nothing. */
import type { CompileRegex } from '../../../base/host.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { KeyHasher } from '../../hash.js';
import { type Constructor, CONSTRUCTORS } from './constructors.js';
import { MODULE_TYPES, type ModuleType } from './module-type.js';

export type ModuleTypeNumber = keyof typeof CONSTRUCTORS;
type TypeOf<N extends ModuleTypeNumber> = InstanceType<(typeof CONSTRUCTORS)[N]>;

export class ModuleValues {
  /** Called when the first value of a type is loaded or created. */
  onFirstUse: (type: ModuleTypeNumber) => void = () => {};
  /** The Host's engine for JSONPath filters. It must be set before the first JSON value is used. */
  compileRegex: CompileRegex | undefined;
  /** Scratch space for passing a command's argument to a type. */
  readonly argument = new Slice();
  private readonly types: (ModuleType | null)[] = MODULE_TYPES.map(() => null);
  private readonly isUsed = new Uint8Array(MODULE_TYPES.length);

  constructor(
    private readonly arena: Arena,
    private readonly hasher: KeyHasher,
  ) {}

  /** Returns the object that implements a type, such as `get(BLOOM_TYPE)`. */
  get<N extends ModuleTypeNumber>(type: N): TypeOf<N> {
    const create: Constructor = CONSTRUCTORS[type];
    return (this.types[type] ??= new create(this.arena, this.hasher, this.compileRegex)) as TypeOf<N>;
  }

  /** Returns the number of the type with this name and encoding version, or null. */
  find(name: string, version: number): ModuleTypeNumber | null {
    const type = MODULE_TYPES.findIndex((info) => info.name === name && info.version === version);
    return type in CONSTRUCTORS ? (type as ModuleTypeNumber) : null;
  }

  numberAt(r: number): ModuleTypeNumber {
    return this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1] as ModuleTypeNumber;
  }

  typeAt(r: number): ModuleType {
    return this.get(this.numberAt(r));
  }

  /** Gives a zeroed record its type. */
  initialize(r: number, type: ModuleTypeNumber): void {
    this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1] = type;
    if (this.isUsed[type] === 1) return;
    this.isUsed[type] = 1;
    this.onFirstUse(type);
  }

  copy(from: number, to: number): void {
    const type = this.typeAt(from);
    if (type.copy === undefined) throw new Error('this module type cannot be copied');
    this.initialize(to, this.numberAt(from));
    type.copy(from, to);
  }
}
