/**
 * Formats a unit's commands as shell code. To prevent injection, text from the unit is always quoted, and is never run
 * as a builtin, keyword or assignment. Pure.
 */
import type { Command } from '../syntax/commands.ts'
import type { Part, Word } from '../syntax/words.ts'

export const quote = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`

/** Quotes a path so that only `*` and `?` remain special. */
export const quoteGlob = (path: string): string =>
  path
    .split(/([*?])/)
    .map((part, at) => (at % 2 === 1 || part === '' ? part : quote(part)))
    .join('')

export const shellFunction = (name: string, lines: readonly string[]): string =>
  `${name}() {\n${lines.map(line => `  ${line}\n`).join('')}}`

const formatPart = (part: Part): string => (typeof part === 'string' ? quote(part) : `"\${${part.variable}}"`)

const formatWord = (word: Word): string => (word.length === 0 ? "''" : word.map(formatPart).join(''))

/** The variable of a standalone `$OPTIONS`, whose value is split into words. Null for any other word. */
const splitVariableOf = ([part]: Word): string | null =>
  typeof part === 'object' && part.isSplit ? part.variable : null

export const hasSplitVariable = ({ words }: Command): boolean =>
  words.some(word => splitVariableOf(word) !== null)

/** Formats an `exec` of the command. `launcher` is shell code to insert before the program. */
export const formatExec = (command: Command, launcher = ''): string => {
  const head = `exec ${launcher}`.trimEnd()
  if (!hasSplitVariable(command)) return [head, ...command.words.map(formatWord)].join(' ')
  // `tutti__split` prints quoted words, so `eval` sees nothing but quoted text.
  const words = command.words.map(word => {
    const variable = splitVariableOf(word)
    return variable === null ? quote(formatWord(word)) : `"$(tutti__split "\${${variable}}")"`
  })
  return ['eval', quote(head), ...words].join(' ')
}

/**
 * Formats the command without `exec`. Null if it needs word splitting, or if the shell might not treat the first word
 * as a program.
 */
export const formatPlain = (command: Command): string | null => {
  const [start] = command.words[0] ?? []
  const isPath = typeof start === 'string' && start.startsWith('/')
  return isPath && !hasSplitVariable(command) ? command.words.map(formatWord).join(' ') : null
}
