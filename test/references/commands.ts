/** The command reference, from the same definitions as `tutti COMMAND --help`. */
import type { ArgumentSpec, OptionSpec, Verb } from '../../cli/command.ts'
import { VERBS } from '../../cli/commands/verbs.ts'
import { GLOBAL_OPTIONS } from '../../cli/global-options.ts'
import { placeholderOf, usageLine } from '../../cli/program.ts'
import { code, page, plain, table } from './markdown.ts'

export const buildCommandsPage = async (): Promise<string> => {
  const verbs = VERBS.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const index = verbs.map(({ name, summary }) => [
    `[${code(name)}](#tutti-${name.replaceAll(' ', '-')})`,
    plain(summary),
  ])
  return page([
    '# Commands',
    '`tutti COMMAND --help` shows the same for one command. `tutti help` shows the everyday commands, `tutti help --all` all of them, and\n' +
      '`tutti help TOPIC` a page of this manual. See also [exit codes](errors.md#exit-codes) and [environment variables](environment.md).',
    table(['command', 'purpose'], index),
    '## Global flags',
    'Every command accepts these flags.',
    table(['flag', 'meaning'], GLOBAL_OPTIONS.map(optionRow)),
    ...(await Promise.all(verbs.map(describeCommand))).flat(),
  ])
}

const describeCommand = async ({ name, summary, aliases, load }: Verb): Promise<readonly string[]> => {
  const { command } = await load()
  const rows = [...(command.arguments ?? []).map(argumentRow), ...(command.options ?? []).map(optionRow)]
  const sentence = plain(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`)
  return [
    `## tutti ${name}`,
    aliases.length === 0 ? sentence : `${sentence} Alias: ${aliases.map(code).join(', ')}.`,
    `Usage: ${code(`tutti ${name} ${usageLine(command)}`)}`,
    ...(rows.length === 0 ? [] : [table(['argument or flag', 'meaning'], rows)]),
    ...(command.examples.length === 0 ? [] : [['```sh', ...command.examples, '```'].join('\n')]),
  ]
}

const describe = ({ description, choices }: ArgumentSpec | OptionSpec): string =>
  plain(description) + (choices === undefined ? '' : ` (one of ${choices.map(code).join(', ')})`)

const argumentRow = (argument: ArgumentSpec): readonly string[] => [
  code(placeholderOf(argument)),
  describe(argument),
]

const optionRow = (option: OptionSpec): readonly string[] => [
  code(option.flags),
  describe(option) + (option.isRepeatable ? ' (repeatable)' : ''),
]
