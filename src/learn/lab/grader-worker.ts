/**
 * The Web Worker that grades one attempt at an exercise. No other script of the lab may evaluate text as code.
 * scripts/build-lab.mjs bundles it as one file, because its Content-Security-Policy allows no downloads.
 */
import { grade } from '../exercises/grade.js';
import type { Attempt, WorkerMessage } from './grader.js';
import { captureConsole } from './student-console.js';
import { locateSyntaxError } from './syntax-error.js';

addEventListener('message', ({ data: { name, source, startWith }, ports: [port] }: MessageEvent<Attempt>) => {
  const report = (message: WorkerMessage): void => port!.postMessage(message);
  captureConsole(report);
  try {
    report(
      grade(name, source, {
        startWith,
        onProgress: (progress) => report({ outcome: 'running', ...progress }),
        onStudentCode: report,
        locateSyntaxError,
      }),
    );
  } catch (error) {
    report({ outcome: 'aborted', message: `The grader failed. This is a bug in sextet: ${error}`, situations: [] });
  }
});
