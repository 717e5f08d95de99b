/** What each case has to itself, so that cases can run side by side: a directory and a log. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Keeps the directory and the list of steps if `act` fails. The path has a symbolic link, as /tmp has on macOS. */
export async function withWorkspace(isVerbose, act) {
  const parent = mkdtempSync(join(tmpdir(), 'sextet-up-'));
  mkdirSync(join(parent, 'real'));
  symlinkSync('real', join(parent, 'link'));
  const log = (text) => {
    const line = `${process.uptime().toFixed(1)} ${text.trimEnd()}`;
    if (isVerbose) console.log(line);
    writeFileSync(join(parent, 'steps.log'), `${line}\n`, { flag: 'a' });
  };
  try {
    await act(join(parent, 'link'), log);
  } catch (error) {
    console.log(`The steps and the nodes' files are in ${parent}`);
    throw error;
  }
  rmSync(parent, { recursive: true });
}
