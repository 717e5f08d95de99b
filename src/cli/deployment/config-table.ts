/** Converts the `config` table of sextet.toml to the arguments of `--config`. */
import { settingOf } from '../../deploy/redis-conf.js';
import { UsageError } from '../subcommand.js';

export function configArgumentsOf(table: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(table).flatMap(([name, each]) => [each].flat().map((one) => directiveOf(name, one)));
}

function directiveOf(name: string, value: unknown): string {
  if (typeof value === 'object') throw new UsageError(`config ${name} must be a string, a number, true or false`);
  return settingOf(name, value as string | number | boolean).join('=');
}
