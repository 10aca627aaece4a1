/**
 * Parses the `Exec…` directives of a service into commands, and recognizes the commands whose work Tutti does itself.
 * Pure.
 */
import { assertAtMost, UNIT_LIMITS } from './limits.ts'
import type { Section } from './section.ts'
import { plainText, readWords, type Variables, type Word } from './words.ts'

/**
 * Command prefixes. `-` ignores the exit code, `:` disables variable expansion, `@` sets argv[0], and `+` and `!` raise
 * privileges.
 */
export const PREFIX = /^[-@:+!]*/

export type Command = {
  readonly words: readonly Word[]
  readonly mayFail: boolean
  /** Set if the command only sends a signal to `$MAINPID`: `TERM`, `10`. */
  readonly mainSignal: string | null
}

export const EXEC_DIRECTIVES = [
  'ExecCondition',
  'ExecStartPre',
  'ExecStart',
  'ExecStartPost',
  'ExecStop',
  'ExecStopPost',
] as const
export type Commands = Readonly<Record<(typeof EXEC_DIRECTIVES)[number], readonly Command[]>>

const KILL_MAIN =
  /^(?:\/(?:usr\/)?bin\/)?kill (?:(?:-s |--signal[ =]|-)(?:SIG)?([A-Z][A-Z\d]{1,7}|[1-9]\d?) )?(?:\$MAINPID|\$\{MAINPID\})$/i

const readCommand = (line: string, variables: Variables): Command => {
  const [prefix = ''] = PREFIX.exec(line) ?? []
  const text = line.slice(prefix.length)
  const words = readWords(text, variables, prefix.includes(':'))
  const kill = KILL_MAIN.exec(text.split(/\s+/).join(' '))
  return {
    // With `@`, the second word is argv[0], which is dropped.
    words: prefix.includes('@') ? words.toSpliced(1, 1) : words,
    mayFail: prefix.includes('-'),
    mainSignal: kill === null ? null : (kill[1]?.toUpperCase() ?? 'TERM'),
  }
}

const isBoundary = (character: string | undefined): boolean => character === undefined || /\s/.test(character)

/** Splits a line into commands at each standalone semicolon. */
const splitCommands = (text: string): readonly string[] => {
  const commands: string[] = []
  let start = 0
  let quote: string | null = null
  for (let at = 0; at < text.length; at++) {
    const character = text[at]
    if (character === '\\') at++
    else if (quote !== null) quote = character === quote ? null : quote
    else if (character === '"' || character === "'") quote = character
    else if (character === ';' && isBoundary(text[at - 1]) && isBoundary(text[at + 1])) {
      commands.push(text.slice(start, at))
      start = at + 1
    }
  }
  return [...commands, text.slice(start)].map(command => command.trim()).filter(Boolean)
}

/** Throws E_INVALID. */
export const readCommands = (service: Section, variables: Variables): Commands => {
  const read = (directive: keyof Commands): readonly Command[] => {
    const texts = service.commands(directive).flatMap(splitCommands)
    assertAtMost(texts.length, UNIT_LIMITS.items, `commands in ${directive}`)
    return texts.map(text => readCommand(text, variables)).filter(({ words }) => words.length > 0)
  }
  const commands = Object.fromEntries(EXEC_DIRECTIVES.map(name => [name, read(name)])) as Commands
  const [only, ...others] = commands.ExecStop
  // Drop an ExecStop that only sends SIGTERM, because the node sends that anyway.
  const isDefaultStop =
    others.length === 0 && /^(?:TERM|15)$/.test(only?.mainSignal ?? '') && service.text('KillSignal') === null
  return isDefaultStop ? { ...commands, ExecStop: [] } : commands
}

/** The arguments after `docker`. Null if the command runs another program. */
export const dockerArgsOf = ({ words }: Command): readonly string[] | null =>
  /(?:^|\/)docker$/.test(plainText(words[0] ?? [])) ? words.slice(1).map(plainText) : null

/** Whether the command is `docker pull`, `stop`, `kill` or `rm`. Tutti does these steps itself for a container. */
export const isDockerHousekeeping = (command: Command): boolean => {
  const [first = '', second = ''] = dockerArgsOf(command) ?? []
  return /^(?:(?:image )?pull|(?:container )?(?:stop|kill|rm))$/.test(
    first === 'image' || first === 'container' ? `${first} ${second}` : first,
  )
}
