/**
 * The program of a development server. It runs twice:
 *
 *    application ─▶ intermediate process ─▶ server
 *
 * The intermediate process passes on the exit code of a failed start, and exits when the application closes its stdin.
 * The server is then no descendant of the application, whose whole process tree watchers such as nodemon kill.
 */
import childProcess = require('node:child_process');

if (process.argv[2] === 'serve') {
  const { loadBundle } = require('../bin/run-bundle.js');
  loadBundle('cli')
    .serveDirectory((onReady: () => void) => loadBundle('server').runServer(onReady))
    .catch((error: Error) => {
      process.stderr.write(`${error.message}\n`);
      process.exit(1);
    });
} else {
  const args = [...process.execArgv, __filename, 'serve'];
  childProcess
    .spawn(process.execPath, args, { stdio: ['ignore', 1, 2], detached: true, windowsHide: true })
    .once('exit', (code) => process.exit(code ?? 1));
  process.stdin.resume().once('end', () => process.exit(0));
}
