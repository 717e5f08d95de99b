/** The argument of a JavaScript function of `explore`. */
import { inspect } from 'node:util';
import { SextetError } from '../../embed/error.js';
import type { ExploreContext } from '../../embed/public.js';
import type { Actors, ScheduleRunner } from './runner.js';

/** A function such as `(amount = 30) => …` was not written for a context, and must keep its default. */
const HAS_DEFAULT = /^[\w$\s]*\(\s*[\w$]+\s*=/;

/** The value of an actor that has its own text for the diagram. */
export class Shown {
  constructor(readonly text: string) {}
}

export function callWithContext(test: (context: ExploreContext) => unknown, runner: ScheduleRunner): unknown {
  return HAS_DEFAULT.test(String(test)) ? (test as () => unknown)() : test(contextOf(runner));
}

function contextOf(runner: ScheduleRunner): ExploreContext {
  const crashed: number[] = [];

  async function together(...functions: (() => unknown)[]): Promise<unknown[]> {
    if (Array.isArray(functions[0]))
      throw new SextetError('INVALID_ARGUMENT', 'together() takes one function per argument: together(...actors)');
    if (!functions.every((each) => typeof each === 'function'))
      throw new SextetError(
        'INVALID_ARGUMENT',
        'together() starts the actors itself, so pass functions: together(() => buy(), () => buy())',
      );
    const values = new Map<number, unknown>();
    const errors = new Map<number, unknown>();
    const start: Actors['start'] = async (index) => {
      try {
        values.set(index, await functions[index]!());
      } catch (error) {
        errors.set(index, error);
        return { hasThrown: true, text: String(Object(error).message ?? show(error)).split('\n')[0]! };
      }
      return { hasThrown: false, text: show(values.get(index)) };
    };
    crashed.splice(0, crashed.length, ...(await runner.together({ count: functions.length, start })));
    for (const [index, error] of errors) if (!crashed.includes(index)) throw error;
    return functions.map((_, index) => (crashed.includes(index) ? undefined : values.get(index)));
  }

  return { together: together as ExploreContext['together'], others: () => runner.others(), crashed };
}

/** An instance shows only its class, because it may be a client that knows a password. */
function show(value: unknown): string {
  if (value instanceof Shown) return value.text;
  const isPlain = Array.isArray(value) || Object(value).constructor?.name === 'Object';
  const options = {
    depth: isPlain ? 0 : -1,
    breakLength: Number.POSITIVE_INFINITY,
    compact: true,
    customInspect: false,
  };
  return value === undefined ? '' : inspect(value, { ...options, maxStringLength: 80, maxArrayLength: 10 });
}
