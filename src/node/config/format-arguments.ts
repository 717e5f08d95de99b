/** Formats an argument for CONFIG REWRITE. Redis writes these unquoted, so quotes are added only when needed. */
import { quote } from './setting.js';

export function formatArgument(text: string): string {
  return text === '' || /["']|[^!-~]/.test(text) ? quote(text) : text;
}

export function formatArguments(texts: readonly string[]): string {
  return texts.map(formatArgument).join(' ');
}
