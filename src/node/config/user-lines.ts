/** Validates `user` directives while the configuration is read, before a node and its command table exist. */
import { CommandCatalog } from '../../acl/command-catalog.js';
import { hasWhitespace, RULE_ERRORS } from '../../acl/rule-error.js';
import { joinSelectors, type AclContext, User } from '../../acl/user.js';
import { groupsWith } from '../../modules/groups.js';
import { ALL_MODULE_NAMES } from '../../base/modules.js';
import { type CommandGroup, commandsOf } from '../../commands/table.js';
import type { Config } from './config.js';
import { cText } from './setting.js';

/** Discards warnings during validation. The node applies the same rules again at startup and logs the warnings then. */
const SILENT = (): void => {};

export class Declarations {
  private origin: AclContext | null = null;

  constructor(
    private readonly config: Config,
    private readonly groups: readonly CommandGroup<unknown>[] = groupsWith(config.builtinModules),
  ) {}

  /** Returns Redis' error message for an invalid line, or null. */
  validate(args: readonly string[]): string | null {
    const words = ['user', ...args];
    const wrong = (at: number, why: string): string => `Error in user declaration '${cText(words[at]!)}': ${why}`;
    if (this.config.users.some(([name]) => name === args[0])) return wrong(1, RULE_ERRORS.duplicateUser);
    if (hasWhitespace(args[0]!)) return wrong(1, 'Spaces not allowed in ACL usernames');
    const { rules, open } = joinSelectors(args.slice(1));
    if (open >= 0) return wrong(open, RULE_ERRORS.unknown);
    this.origin ??= {
      catalog: new CommandCatalog(() => commandsOf(this.groups, undefined, ALL_MODULE_NAMES), SILENT),
      allChannelsByDefault: false,
      isFromFile: true,
    };
    const user = new User(args[0]!, this.origin);
    for (const [i, rule] of rules.entries()) {
      const error = user.apply(rule, this.origin);
      // The catalog has the commands of all modules, so an unknown command cannot be defined later.
      if (error === RULE_ERRORS.unknown) return `Error in user declaration '${cText(rule)}': ${error}`;
      if (error !== null) return wrong(i, error);
    }
    return null;
  }
}
