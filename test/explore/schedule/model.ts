/** A brute-force model of concurrent actors. An order is a string with the sender of each command, such as '0110'. */

/** Returns all orders of actors that send `lengths[actor]` commands, sorted. */
export function interleavings(lengths: readonly number[]): string[] {
  if (lengths.every((left) => left === 0)) return [''];
  return lengths.flatMap((left, actor) =>
    left === 0 ? [] : interleavings(lengths.with(actor, left - 1)).map((rest) => actor + rest),
  );
}

/** Counts the switches away from an actor that has commands left. */
export function preemptions(order: string): number {
  return [...order].filter((actor, i) => order[i + 1] !== actor && order.includes(actor, i + 1)).length;
}
