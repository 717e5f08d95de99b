/**
 * Expands the environment variables of a redis-shake file. redis-shake passes the whole text through the library
 * a8m/envsubst before it parses the TOML, so a variable may stand anywhere, also for a number or a list.
 *
 *   $NAME  ${NAME}              the value
 *   ${NAME-x}   ${NAME=x}       x if NAME is unset
 *   ${NAME:-x}  ${NAME:=x}      x if NAME is unset or empty
 *   ${NAME+x}   ${NAME:+x}      x if NAME is set, even to nothing, which differs from a shell
 *   $$                          a dollar sign
 *
 * `x` is a text or one `$OTHER`. A `$` that starts none of these, as at the end of a pattern, stays. Messages give only
 * the line, because the text after a `$` may be part of a password.
 */
import { UserError } from '../../system/user-error.js';

/** envsubst does not take a lone `_` for a name. */
const NAME = String.raw`(?:[\p{L}\p{Nd}_]{2,}|[\p{L}\p{Nd}])`;
const REFERENCE = new RegExp(String.raw`\$(?:\$|(${NAME})|\{[^}\r\n]*\}?)`, 'gu');
const BRACED = new RegExp(String.raw`^\$\{(${NAME})(?:(:?[-=+])(?:\$(${NAME})|([^$]*)))?\}$`, 'u');
/** Matches a comment, or captures a string or a variable, in which `#` starts no comment. */
const COMMENT = /("""(?:\\.|[^\\])*?"{3,5}|'''.*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|\$\{[^}\n]*\})|#[^\r\n]*/gs;

/** Matches a line up to a position inside a password, after its first character. */
const IN_PASSWORD = /password\s*=\s*["'][^"']+$/;

export function expandVariables(toml: string, environment: NodeJS.ProcessEnv): string {
  const lookUp = (name: string): string | undefined =>
    Object.hasOwn(environment, name) ? environment[name] : undefined;
  const text = toml.replace(COMMENT, '$1');
  return text.replace(REFERENCE, (reference: string, bare: string | undefined, at: number) => {
    const refuse = (problem: string): never => {
      throw new UserError(`line ${text.slice(0, at).split('\n').length}: ${problem}. Write $$ for a dollar sign.`);
    };
    if (reference === '$$') return '$';
    // redis-shake would insert nothing, which cuts a password short or makes a prefix match every key.
    if (bare !== undefined && IN_PASSWORD.test(text.slice(text.lastIndexOf('\n', at) + 1, at)))
      return lookUp(bare) ?? reference;
    if (bare !== undefined)
      return lookUp(bare) ?? refuse(`a variable of the form $NAME is not set; use \${NAME} if it may be missing`);
    const [, name, operator, other, literal] = BRACED.exec(reference) ?? [];
    if (name === undefined)
      return refuse(`a variable must be $NAME, \${NAME}, or \${NAME:-text} with one of - :- = := + :+`);
    const value = lookUp(name);
    if (operator === undefined || literal === '') return value ?? '';
    const word = literal ?? lookUp(other as string) ?? '';
    if (operator.endsWith('+')) return value === undefined ? '' : word;
    return operator.startsWith(':') ? value || word : (value ?? word);
  });
}
