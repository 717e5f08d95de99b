/** The JSONPaths of a definition. */
import type { Path } from '../../json/document/path.js';
import { parsePath } from '../../json/document/path-parser.js';
import type { IndexDefinition } from './definition.js';

/** Search reads `$name` as `$.name`. To a JSON command, that is the member `$name`. */
export function parseSearchPath(text: string): Path {
  const lacksDot = text.length > 1 && text[0] === '$' && text[1] !== '.' && text[1] !== '[';
  return parsePath(lacksDot ? `$.${text.slice(1)}` : text);
}

/**
 * Returns the error for the first invalid path, or null. Such a path matches nothing. Earlier releases accepted it, so
 * stored and replicated definitions are not checked.
 */
export function pathErrorOf({ name, on, fields, scoreField, languageField }: IndexDefinition): string | null {
  if (on !== 'JSON') return null;
  const paths = [
    ...fields.map((field) => [field.path, `attribute '${field.name}'`] as const),
    [scoreField, 'SCORE_FIELD'] as const,
    [languageField, 'LANGUAGE_FIELD'] as const,
  ];
  const invalid = paths.find(([path]) => path !== null && parseSearchPath(path).error !== null);
  return invalid === undefined ? null : `Invalid JSONPath '${invalid[0]}' in ${invalid[1]} in index '${name}'`;
}
