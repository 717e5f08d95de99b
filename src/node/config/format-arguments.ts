/**
 * Formats an argument for CONFIG REWRITE. Redis writes these arguments without quotes, so sextet adds quotes only when
 * the argument could not be read back otherwise.
 */
import { quote } from './setting.js';

export function formatArgument(text: string): string {
  return text === '' || /["']|[^!-~]/.test(text) ? quote(text) : text;
}

export function formatArguments(texts: readonly string[]): string {
  return texts.map(formatArgument).join(' ');
}
