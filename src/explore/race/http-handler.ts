/** Reads the variables that a response handler sets. The script is not run, so its tests and logs have no effect. */

const HANDLER = /^>\s*\{%((?:(?!%\}).)*)%\}[\s;]*$/s;
const RESPONSE_PART = /response\.(?:body([\w$.[\]"'-]*)|headers\.valueOf\(["']([\w-]+)["']\))/.source;
const CAPTURE = String.raw`client\.global\.set\(\s*["']([\w.-]+)["']\s*,\s*${RESPONSE_PART}\s*\)`;
const STRING_OR_COMMENT = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`[^`]*`|(?<!\\)\/\/.*|\/\*[\s\S]*?\*\//.source;
const TOKEN = new RegExp(`${CAPTURE}|${STRING_OR_COMMENT}`, 'g');
const OTHER_CHANGE = /\b(?:global|variables)\b(?!\s*\.(?:get|isEmpty)\()|\bimport\b/;
/** A capture, which is an @ by then, that the script might not reach. */
const CONDITIONAL = /\b(?:if|switch|for|while|catch|exit)\b.*@|(?:&&|\|\||[?:])\s*@/s;

/** Returns the part of the response for each variable, or null if only running the script would tell. */
export function capturesOf(handler: string): Map<string, string> | null {
  const captures = new Map<string, string>();
  if (handler.trim() === '') return captures;
  const script = HANDLER.exec(handler.trim())?.[1];
  const rest = script?.replace(TOKEN, (_, name?: string, path?: string, header?: string) => {
    if (name === undefined) return ' ';
    captures.set(name, header ? `headers.${header}` : `body.$${path}`);
    return '@';
  });
  return rest === undefined || OTHER_CHANGE.test(rest) || CONDITIONAL.test(rest) ? null : captures;
}
