/** A module's directive of the kind `number`, which the module parses itself. */
import type { NumberParser, SettingOf } from '../../modules/module.js';
import { wholeNumber } from './numbers.js';
import { type Line, refused, type SetContext, type Setting, type SetResult, taken } from './setting.js';

export class ModuleNumber implements Setting {
  private value: number;

  constructor(
    private readonly name: string,
    private readonly initial: number,
    private readonly parse: NumberParser,
    private readonly current: SettingOf,
  ) {
    this.value = initial;
  }

  set([text = '']: readonly string[], { atStartup = false, isModuleArgument = false }: SetContext): SetResult {
    const integer = wholeNumber(text);
    const value = this.parse(text, {
      name: this.name,
      integer: integer === null ? null : Number(integer),
      isArgument: isModuleArgument,
      current: atStartup ? null : this.current,
    });
    if (typeof value === 'string') return refused(value);
    const before = this.value;
    this.value = value;
    return taken(value !== before);
  }

  text(): string {
    return String(this.value);
  }

  lines(name: string): readonly Line[] {
    return [{ text: `${name} ${this.text()}`, needed: this.value !== this.initial }];
  }

  field(): number {
    return this.value;
  }

  checkpoint(): () => void {
    const { value } = this;
    return () => {
      this.value = value;
    };
  }
}
