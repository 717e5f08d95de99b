/** Keeps the test's own calls, such as `command()`, from failing during a fault of `explore` that takes real time. */

export interface LastingFault {
  /** False if all nodes keep serving. Most calls then need not wait. */
  readonly stopsNode: boolean;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

export function undisturbedBy<T>(fault: LastingFault | null, call: () => Promise<T>): Promise<T> {
  if (fault === null) return call();
  if (fault.stopsNode) return fault.ended.then(call);
  return call().catch((error: Error) => {
    if (!error.message.startsWith('TRYAGAIN')) throw error;
    return fault.ended.then(call);
  });
}
