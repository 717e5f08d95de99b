/** Completion, hints and help for `sextet cli`, from the server's reply to COMMAND DOCS. */
import { pairsOf, type TypedReply } from './typed-reply.js';

export interface CommandDoc {
  /** In upper case, with a space before a subcommand. */
  readonly name: string;
  readonly summary: string;
  readonly since: string;
  readonly group: string;
  readonly params: readonly Param[];
  /** The keywords of the command, such as NX. */
  readonly tokens: readonly string[];
}

interface Param {
  readonly syntax: string;
  /** True if the parameter is always exactly one word. */
  readonly isSingleWord: boolean;
  /** The keywords that the parameter can start with, if it can occur only once. */
  readonly keywords: readonly string[];
}

type Fields = ReadonlyMap<string, TypedReply>;

function fieldsOf(reply: TypedReply | undefined): Fields {
  return new Map(pairsOf(reply).map(([name, value]) => [name.bytes.toString(), value]));
}

function textIn(fields: Fields, name: string): string {
  return fields.get(name)?.bytes.toString() ?? '';
}

function argumentsIn(fields: Fields): Fields[] {
  return (fields.get('arguments')?.items ?? []).map(fieldsOf);
}

function hasFlag(argument: Fields, flag: string): boolean {
  return argument.get('flags')?.items?.some(({ bytes }) => bytes.toString() === flag) ?? false;
}

function syntaxOf(argument: Fields): string {
  const [type, token] = [textIn(argument, 'type'), textIn(argument, 'token')];
  const nested = argumentsIn(argument)
    .map(syntaxOf)
    .join(type === 'oneof' ? '|' : ' ');
  const value = type === 'pure-token' ? '' : nested || textIn(argument, 'display_text') || textIn(argument, 'name');
  const once = `${token} ${value}`.trim();
  const repeated = hasFlag(argument, 'multiple_token') ? once : value;
  const syntax = hasFlag(argument, 'multiple') ? `${once} [${repeated} ...]` : once;
  return hasFlag(argument, 'optional') ? `[${syntax}]` : syntax;
}

function tokensOf(argument: Fields): string[] {
  return [textIn(argument, 'token'), ...argumentsIn(argument).flatMap(tokensOf)].filter((token) => /^\w/.test(token));
}

function paramOf(argument: Fields): Param {
  const syntax = syntaxOf(argument);
  return {
    syntax,
    isSingleWord: !/[ []/.test(syntax),
    keywords: hasFlag(argument, 'multiple') ? [] : tokensOf(argument),
  };
}

function docsOf(reply: TypedReply | undefined): CommandDoc[] {
  return [...fieldsOf(reply)].flatMap(([name, description]) => {
    const fields = fieldsOf(description);
    const doc = {
      name: name.replace('|', ' ').toUpperCase(),
      summary: textIn(fields, 'summary'),
      since: textIn(fields, 'since'),
      group: textIn(fields, 'group'),
      params: argumentsIn(fields).map(paramOf),
      tokens: argumentsIn(fields).flatMap(tokensOf),
    };
    return [doc, ...docsOf(fields.get('subcommands'))];
  });
}

export class CommandDocs {
  readonly commands: readonly CommandDoc[];

  /** An error reply or no reply gives empty docs. */
  constructor(reply?: TypedReply) {
    this.commands = docsOf(reply).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the command that `words` start with, and the words after its name. */
  private match(words: readonly string[]): { doc: CommandDoc; rest: string[] } | null {
    for (const length of [2, 1]) {
      const name = words.slice(0, length).join(' ').toUpperCase();
      const doc = words.length >= length && this.commands.find((command) => command.name === name);
      if (doc) return { doc, rest: words.slice(length) };
    }
    return null;
  }

  /** Returns the syntax of the parameters that may still follow `words`. */
  hint(words: readonly string[]): string {
    const { doc, rest } = this.match(words) ?? {};
    if (!doc || !rest) return '';
    let typed = 0;
    while (typed < rest.length && doc.params[typed]?.isSingleWord) typed++;
    const others = rest.slice(typed).map((word) => word.toUpperCase());
    const remaining = doc.params.slice(typed).filter(({ keywords }) => !keywords.some((word) => others.includes(word)));
    return remaining.map(({ syntax }) => syntax).join(' ');
  }

  /** Returns the commands, subcommands or keywords that start with `prefix` and can follow `words`. */
  complete(words: readonly string[], prefix: string): string[] {
    const isHelp = words[0]?.toUpperCase() === 'HELP';
    const before = isHelp ? words.slice(1) : words;
    const parent = before.map((word) => `${word.toUpperCase()} `).join('');
    const candidates = [
      ...this.commands.filter(({ name }) => name.startsWith(parent)).map(({ name }) => name.slice(parent.length)),
      ...(isHelp ? this.commands.map(({ group }) => `@${group.toUpperCase()}`) : (this.match(words)?.doc.tokens ?? [])),
    ];
    const matches = [...new Set(candidates)].filter(
      (word) => !word.includes(' ') && word.startsWith(prefix.toUpperCase()),
    );
    const isLowerCase = prefix !== prefix.toUpperCase();
    return matches.map((word) => prefix + (isLowerCase ? word.toLowerCase() : word).slice(prefix.length));
  }

  /** Returns the commands of a group such as `@list`, or a command with its subcommands. */
  find(topic: string): CommandDoc[] {
    const wanted = topic.toUpperCase();
    return this.commands.filter(
      ({ name, group }) => `${name} `.startsWith(`${wanted} `) || `@${group.toUpperCase()}` === wanted,
    );
  }
}
