/** Keeps passwords out of error messages, which may quote an address that was given in the place of something else. */

/** Matches a URL, or an address with a login but no scheme. A path that starts with `/`, `./` or a drive is neither. */
const WITH_LOGIN = /^(?![a-z]:[\\/]|\.{0,2}[\\/])(?:.*:\/\/|[^\\/]*:.*@|[^\\/]*@.*:\d+$)/is;
/** The example in usage errors. */
const PLACEHOLDER = 'redis://user:password@host';

export function mayHoldPassword(arg: string): boolean {
  return WITH_LOGIN.test(arg);
}

export function redactCredentials(message: string, args: readonly string[]): string {
  const logins = args
    .map((arg) => arg.replace(/^--[\w-]+=/, ''))
    .filter((arg) => mayHoldPassword(arg) && arg.includes('@'))
    .map((arg) => arg.slice(0, arg.lastIndexOf('@') + 1).replace(/^[\w+]+:\/\//, ''));
  return message
    .split(PLACEHOLDER)
    .map((part) =>
      logins
        .reduce((text, login) => text.replaceAll(login, '…@'), part)
        .replace(/:\/+(?!\/)\S*@/g, '://…@')
        .replace(/([?&][\w-]*password=)[^\s&]+/gi, '$1…'),
    )
    .join(PLACEHOLDER);
}
