/** Arguments as CONFIG REWRITE writes them where Redis writes them bare: quoted only if they could be misread. */
import { quote } from './setting.js';

export function word(text: string): string {
  return text === '' || /["']|[^!-~]/.test(text) ? quote(text) : text;
}

export function words(texts: readonly string[]): string {
  return texts.map(word).join(' ');
}
