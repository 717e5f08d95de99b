/**
 * `sextet completion`: prints a completion script for a shell. The script lists the subcommands and their options, so
 * pressing Tab starts no process. Other arguments complete as file names.
 */
import { type Subcommand, UsageError } from '../terminal/subcommand.js';

type Generator = (commands: readonly Subcommand[]) => string;

const SHELLS: ReadonlyMap<string, Generator> = new Map([
  ['bash', bash],
  ['zsh', (commands) => `autoload -U +X bashcompinit && bashcompinit\n${bash(commands)}`],
  ['fish', fish],
  ['powershell', powershell],
]);

/** Takes the list of subcommands as a function, because the list contains this subcommand. */
export function completionCommand(subcommands: () => readonly Subcommand[]): Subcommand {
  const names = [...SHELLS.keys()].join(', ');
  return {
    name: 'completion',
    args: '<shell>',
    summary: 'print a shell completion script',
    description: `Print a script that completes subcommands and options. The shell is one of ${names}.`,
    options: {},
    examples: ['completion bash >> ~/.bashrc', 'completion fish > ~/.config/fish/completions/sextet.fish'],
    async run({ args }, terminal) {
      const generate = args.length === 1 && SHELLS.get(args[0] ?? '');
      if (!generate) throw new UsageError(`expected one shell: ${names}`);
      terminal.print(generate(subcommands()));
      return 0;
    },
  };
}

function flagsOf({ options }: Subcommand): string[] {
  return [...Object.values(options).flatMap(({ flags }) => flags.match(/(?<!\S)-[\w-]+/g) ?? []), '--help'];
}

function bash(commands: readonly Subcommand[]): string {
  const cases = commands.map((command) => `      ${command.name}) choices='${flagsOf(command).join(' ')}' ;;`);
  return `_sextet() {
  local current=\${COMP_WORDS[COMP_CWORD]} choices=
  if [[ $COMP_CWORD -eq 1 || \${COMP_WORDS[1]} == help ]]; then
    choices='${commands.map(({ name }) => name).join(' ')} help --help --version'
  elif [[ $current == -* ]]; then
    case \${COMP_WORDS[1]} in
${cases.join('\n')}
    esac
  fi
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
}
complete -o default -F _sextet sextet`;
}

function fish(commands: readonly Subcommand[]): string {
  const quoted = (text: string) => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const lines = commands.flatMap(({ name, summary, options }) => [
    `complete -c sextet -f -n __fish_use_subcommand -a ${name} -d ${quoted(summary)}`,
    ...Object.values(options).map(({ flags, description }) => {
      const declaration = flags
        .replace(/^-(\w),/, '-s $1')
        .replace('--', '-l ')
        .replace(/<.*>/, '-r');
      return `complete -c sextet -n '__fish_seen_subcommand_from ${name}' ${declaration} -d ${quoted(description)}`;
    }),
  ]);
  return lines.join('\n');
}

function powershell(commands: readonly Subcommand[]): string {
  const rows = commands.map((command) => `    '${command.name}' = '${flagsOf(command).join(' ')}'`);
  return `Register-ArgumentCompleter -Native -CommandName sextet -ScriptBlock {
  param($current, $ast)
  $options = @{
${rows.join('\n')}
  }
  $words = @($ast.CommandElements | ForEach-Object { "$_" })
  $choices = @()
  if ($words.Count -eq 1 -or ($words.Count -eq 2 -and $current)) { $choices = $options.Keys }
  elseif ($current.StartsWith('-')) { $choices = "$($options[$words[1]])".Split(' ') }
  $choices | Where-Object { $_.StartsWith($current) } | Sort-Object
}`;
}
