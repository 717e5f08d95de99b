const COMMENT = /^\s*(\/\/|\/?\*)/;

/**
 * Bundles are read as Latin-1. esbuild escapes strings, but not regular expressions or tagged templates, in which a
 * character outside ASCII would turn into several others.
 *
 * @param {string} name
 * @param {string} code
 * @returns {string} the unchanged code
 */
export function requireAscii(name, code) {
  const line = code.split('\n').find((each) => /\P{ASCII}/u.test(each) && !COMMENT.test(each));
  if (line === undefined) return code;
  throw new Error(`The bundle ${name} must be ASCII. Use a \\u escape in the source of this line: ${line.trim()}`);
}
