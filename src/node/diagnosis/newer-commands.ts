/**
 * `warn-newer-than`: logs the first use of each command and keyword that an earlier release of the profile's server
 * lacks. The versions are those of COMMAND DOCS.
 */
import { isNewer } from '../../base/images.js';
import { MODULES } from '../../base/modules.js';
import type { ProfileName } from '../../base/profiles.js';
import { type Argument, parseSyntax } from '../../commands/docs-syntax.js';
import { keywordsOf } from '../../commands/keywords.js';
import { FLAG } from '../../commands/row.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

/** The keywords for which COMMAND DOCS has no version. */
// biome-ignore format: a table
const UNDATED: readonly (readonly [profile: ProfileName, command: string, keywords: RegExp, since: string])[] = [
  ['redis-8',  'bitop',       /^(DIFF1?|ANDOR|ONE)$/, '8.2.0'],
  ['redis-8',  'hscan',       /^NOVALUES$/,           '7.4.0'],
  ['valkey-9', 'hscan',       /^NOVALUES$/,           '8.0.0'],
];

/**
 * sextet's tools, proxy and API send these and many administrative commands, which must not be blamed on the
 * application. Clients ignore a failure of CLIENT SETINFO and COMMAND DOCS.
 */
const EXEMPT =
  /^(sextet|client\|setinfo|command\|docs|function\|(flush|dump|restore|list)|pexpiretime|scan|hello|reset)/;

interface Keyword {
  readonly token: string;
  readonly lowerCase: string;
  readonly since: string;
}

interface Watched {
  readonly syntax: readonly Argument[];
  /** The newer keywords that have not been reported. */
  keywords: readonly Keyword[];
}

const UNWATCHED: Watched = { syntax: [], keywords: [] };

export class NewerCommands {
  /** By command ID, from the command's first use. */
  private readonly watched = new Map<number, Watched>();
  private readonly version: readonly number[];

  constructor(
    private readonly node: Pick<Node, 'table' | 'profile' | 'log'>,
    private readonly release: string,
  ) {
    this.version = release.split('.').map(Number);
  }

  afterCommand(request: Request, client: Client): void {
    if (client.fromPrimary) return;
    const command = this.node.table.commands[request.command]!;
    if (!this.watched.has(command.id)) this.watched.set(command.id, this.onFirstUse(command));
    const watched = this.watched.get(command.id)!;
    for (let k = 0; k < watched.keywords.length; k++)
      for (let i = 1; i < request.argc; i++)
        if (request.is(i, watched.keywords[k]!.lowerCase)) return this.reportKeywords(request, command, watched);
  }

  private onFirstUse(command: Command): Watched {
    const { table, profile } = this.node;
    if (EXEMPT.test(command.name) || (command.flags & FLAG.ADMIN) !== 0) return UNWATCHED;
    // A module that is not part of the server has its own version numbers.
    if (command.module && MODULES[command.module].partOf !== profile.name) return UNWATCHED;
    if (isNewer(command.since, this.version)) {
      this.report(command.name, command.since);
      return UNWATCHED;
    }
    const undated = UNDATED.filter((row) => row[0] === profile.name && row[1] === command.name);
    const newerIn = (list: readonly Argument[], inherited: string): Keyword[] =>
      list.flatMap(({ token, parts, since: own }) => {
        const since = own || undated.find((row) => row[2].test(token))?.[3] || inherited;
        if (token === '' || !isNewer(since, this.version)) return newerIn(parts, since);
        return [{ token, lowerCase: token.toLowerCase(), since }];
      });
    const syntax = parseSyntax(table.docOf(command)[2]);
    return { syntax, keywords: newerIn(syntax, command.since) };
  }

  private reportKeywords(request: Request, { name, container }: Command, watched: Watched): void {
    const used = keywordsOf(request, container === null ? 1 : 2, watched.syntax);
    for (const { token, since } of watched.keywords) if (used.includes(token)) this.report(`${name} ${token}`, since);
    watched.keywords = watched.keywords.filter(({ token }) => !used.includes(token));
  }

  private report(name: string, since: string): void {
    const { title } = this.node.profile;
    const need = `${name.replace('|', ' ').toUpperCase()} needs ${title} ${since.split('.', 2).join('.')}`;
    this.node.log('warning', `${need}. It runs here, but would fail on ${title} ${this.release}.`);
  }
}
