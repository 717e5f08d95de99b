import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';

/** Deno would ask for permission to read the device. */
const HAS_DEVICE = ['linux', 'darwin'].includes(process.platform) && process.versions.deno === undefined;

/** Returns bytes from the system's CSPRNG. Prefers the device, because loading `node:crypto` costs 4 ms and 1 MB. */
export function secureRandomBytes(count: number): Buffer {
  return (HAS_DEVICE ? readDevice(count) : null) ?? randomBytes(count);
}

function readDevice(count: number): Buffer | null {
  let descriptor: number | undefined;
  try {
    descriptor = openSync('/dev/urandom', 'r');
    const bytes = Buffer.alloc(count);
    return readSync(descriptor, bytes) === count ? bytes : null;
  } catch {
    return null; // a chroot without devices, or no free descriptor
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
