/** The module types of one server. Each is created on first use, so a server without such keys pays nothing. */
import type { CompileRegex } from '../../../base/host.js';
import type { ModuleTypeName } from '../../../base/modules.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../arena.js';
import type { Engine } from '../../engine.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import { findModuleType, MODULE_TYPES, type ModuleType, type ModuleTypeNumber } from './module-type.js';

/** What a type may use. Tools load values without a server, so a type cannot rely on its module's instance. */
export interface TypeContext {
  readonly engine: Engine;
  readonly compileRegex: CompileRegex | undefined;
}

export interface TypeProvider {
  /** Creates the implementation of each value type. Called on first use. */
  readonly types?: { readonly [name in ModuleTypeName]?: (context: TypeContext) => ModuleType };
}

export class ModuleValues {
  /** Called when the first value of a type is loaded or created. */
  onFirstUse: (type: ModuleTypeNumber) => void = () => {};
  providers: readonly TypeProvider[] = [];
  /** The number of values of native types, which need a newer RDB version. */
  nativeCount = 0;
  private context: TypeContext | null = null;
  /** Scratch space for passing a command's argument to a type. */
  readonly argument = new Slice();
  private readonly types: (ModuleType | null)[] = MODULE_TYPES.map(() => null);
  private readonly isUsed = new Uint8Array(MODULE_TYPES.length);

  constructor(private readonly arena: Arena) {}

  provide(providers: readonly TypeProvider[], context: TypeContext): void {
    this.providers = providers;
    this.context = context;
  }

  /** Returns the object that implements a type, such as `get(BLOOM_TYPE)`. */
  get<T extends ModuleType>(type: ModuleTypeNumber<T>): T {
    return (this.types[type] ??= this.create(type)) as T;
  }

  private create(type: number): ModuleType {
    const create = this.factoryOf(type);
    if (create === undefined || this.context === null) throw new Error(`no module has ${MODULE_TYPES[type].name}`);
    return create(this.context);
  }

  private factoryOf(type: number): ((context: TypeContext) => ModuleType) | undefined {
    const { name } = MODULE_TYPES[type];
    return this.providers.find(({ types }) => types?.[name] !== undefined)?.types?.[name];
  }

  /** True if this server can load values of the type. */
  has(type: number): boolean {
    return type >= 0 && this.factoryOf(type) !== undefined;
  }

  /** Returns the number of the type with this name and encoding version, or null. */
  find(name: string, version: number): ModuleTypeNumber | null {
    const type = findModuleType(name, version);
    return this.has(type) ? type : null;
  }

  infoAt(r: number): (typeof MODULE_TYPES)[number] {
    return MODULE_TYPES[this.numberAt(r)];
  }

  freeSome(r: number, budget: number): boolean {
    const isFreed = this.typeAt(r).freeSome(r, budget);
    if (isFreed && this.infoAt(r).native !== undefined) this.nativeCount--;
    return isFreed;
  }

  numberAt(r: number): ModuleTypeNumber {
    return this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1];
  }

  typeAt(r: number): ModuleType {
    return this.get(this.numberAt(r));
  }

  /** Gives a zeroed record its type. */
  initialize(r: number, type: ModuleTypeNumber): void {
    this.arena.i32[r >>> SEG_SHIFT][(r & SEG_MASK) << 1] = type;
    if (MODULE_TYPES[type].native !== undefined) this.nativeCount++;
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
