import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { beforeEach, vi } from 'vitest';

/** Keeps the warnings and interruption reports of `explore` out of a file's output, where they look like failures. */
export function captureReports(): void {
  beforeEach(() => {
    const { writeSync } = fs;
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    fs.writeSync = (fd, data, ...rest) =>
      fd === 2 && String(data).startsWith('\nsextet: ') ? data.length : writeSync(fd, data, ...rest);
    syncBuiltinESMExports();
    return () => {
      warn.mockRestore();
      fs.writeSync = writeSync;
      syncBuiltinESMExports();
    };
  });
}
