/**
 * Downloads a file that most visits never need, when a node first uses it. A node cannot wait in the middle of a
 * command, so the request is synchronous. It blocks only the worker.
 */
let failure: string | null = null;

export function download<T>(url: URL, parse: (bytes: ArrayBuffer) => T): T {
  try {
    const request = new XMLHttpRequest();
    request.open('GET', url, false);
    request.responseType = 'arraybuffer';
    request.send();
    if (request.status !== 200) throw new Error(`HTTP status ${request.status}`);
    return parse(request.response);
  } catch (error) {
    failure = `Cannot load ${url}: ${error}. Reload the page.`;
    throw error;
  }
}

/** Returns the reason why a download failed since the last call, if one did. The node that needed it has crashed. */
export function takeDownloadFailure(): string | null {
  const taken = failure;
  failure = null;
  return taken;
}
