/** Converts the `config` table of sextet.toml to the arguments of `--config`. */
import { listValues, type Scalar, scalarValue } from '../../deploy/directive-values.js';
import { UsageError } from '../../terminal/subcommand.js';

export function configArgumentsOf(table: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(table).flatMap(([name, each]) =>
    valuesOf(name.toLowerCase(), each).map((value) => `${name}=${value}`),
  );
}

function valuesOf(name: string, value: unknown): string[] {
  const scalars = [value].flat(2);
  if (scalars.some((one) => typeof one === 'object'))
    throw new UsageError(`config ${name} must be a string, a number, true or false`);
  const values = Array.isArray(value) ? listValues(name, value) : null;
  if (values !== null) return values;
  if (scalars.length !== 1) throw new UsageError(`config ${name} takes one value, not a list`);
  return [scalarValue(name, scalars[0] as Scalar)];
}
