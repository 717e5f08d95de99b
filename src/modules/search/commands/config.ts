/** FT.CONFIG, and the arguments of `loadmodule`. Both are older names for the directives in schema/settings.ts. */
import { displayText } from '../../../base/text.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { ModuleContext } from '../../module.js';
import { checkArity, fail, MISSING_ARGUMENT, OUT_OF_BOUNDS, toInteger, WRONG_TYPE } from '../arguments.js';
import { record, type ReplyValue, simple, writeValue } from '../reply-value.js';
import { OPTIONS, SETTINGS, UNLIMITED } from '../schema/settings.js';
import type { Search } from '../search.js';

export function ftConfig({ context }: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 3);
  const action = args[1].toUpperCase();
  const name = args[2].toUpperCase();
  if (action === 'SET') {
    const error = setOption(context, name, args[3]);
    return error === null ? reply.simple(args.length > 4 ? 'EXCESSARGS' : 'OK') : fail(error);
  }
  if (action !== 'GET' && action !== 'HELP') fail('No such configuration action');
  const rows = [...OPTIONS]
    .filter(([option]) => name === '*' || option === name)
    .map(([option, setting]): ReplyValue[] => {
      const value = typeof setting === 'number' ? setting : context.setting(setting);
      const text = value === UNLIMITED ? 'unlimited' : String(value);
      if (action === 'GET') return [simple(option), text];
      const summary = SETTINGS.find((row) => row[0] === setting)?.[4] ?? 'This option cannot be changed.';
      const help = record({ Description: simple(summary), Value: text });
      return reply.resp === 3 ? [simple(option), help] : [simple(option), ...help.map];
    });
  writeValue(reply, reply.resp === 3 ? { map: rows.flat() } : rows);
}

/** Returns the error, or null. */
function setOption(context: ModuleContext, name: string, text: string | undefined): string | null {
  const setting = OPTIONS.get(name);
  if (setting === undefined) return 'Invalid option';
  if (text === undefined) return MISSING_ARGUMENT;
  const value = toInteger(text);
  if (typeof setting === 'number') return value === setting ? null : 'Not modifiable at runtime';
  if (typeof context.setting(setting) === 'string') return context.changeSetting(setting, text);
  if (Number.isNaN(value)) return WRONG_TYPE;
  if (name === 'DEFAULT_DIALECT' && value > 4) return 'Default dialect version cannot be higher than 4';
  return context.changeSetting(setting, directiveValue(setting, text)) === null ? null : OUT_OF_BOUNDS;
}

/** ON_TIMEOUT is left out, so that RediSearch's default, RETURN, causes a warning and does not prevent the start. */
export function directiveOf(argument: string): string | null {
  const setting = OPTIONS.get(argument.toUpperCase());
  return typeof setting === 'string' && setting !== 'search-on-timeout' ? setting : null;
}

export function directiveValue(directive: string, text: string): string {
  const value = toInteger(text);
  if (Number.isNaN(value)) return text;
  return String(value === -1 && directive.endsWith('results') ? UNLIMITED : Math.min(value, UNLIMITED));
}

/** Most arguments without a directive tune threads and garbage collection, which do not exist here. */
export function warnOfUnusedArguments(context: ModuleContext): void {
  const { args } = context;
  for (let i = 0; i < args.length; i++) {
    const name = args[i].toUpperCase();
    const error = directiveOf(name) === null ? setOption(context, name, args[i + 1]) : null;
    if (!OPTIONS.has(args[i + 1]?.toUpperCase())) i++;
    if (error !== null) context.log('warning', `The Search argument ${displayText(name)} has no effect: ${error}`);
  }
}
