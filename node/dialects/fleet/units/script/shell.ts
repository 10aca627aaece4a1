/** Commands of a unit as shell text. Text of the unit is always quoted, and is never a builtin, keyword or assignment. Pure. */
import type { Command } from '../commands.ts'
import type { Part, Word } from '../words.ts'

export const quote = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`

/** A path in which only `*` and `?` keep their meaning. */
export const quoteGlob = (path: string): string =>
  path
    .split(/([*?])/)
    .map((part, at) => (at % 2 === 1 || part === '' ? part : quote(part)))
    .join('')

export const shellFunction = (name: string, lines: readonly string[]): string =>
  `${name}() {\n${lines.map(line => `  ${line}\n`).join('')}}`

const formatPart = (part: Part): string => (typeof part === 'string' ? quote(part) : `"\${${part.variable}}"`)

const formatWord = (word: Word): string => (word.length === 0 ? "''" : word.map(formatPart).join(''))

/** The variable of a word such as `$OPTIONS`, whose value is split into words. */
const splitVariableOf = ([part]: Word): string | null =>
  typeof part === 'object' && part.isSplit ? part.variable : null

export const hasSplitVariable = ({ words }: Command): boolean =>
  words.some(word => splitVariableOf(word) !== null)

/** Replaces the shell with the command. `launcher`: shell text that comes before the program. */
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

/** Null: the shell might take the first word for something other than a program. */
export const formatPlain = (command: Command): string | null => {
  const [start] = command.words[0] ?? []
  const isPath = typeof start === 'string' && start.startsWith('/')
  return isPath && !hasSplitVariable(command) ? command.words.map(formatWord).join(' ') : null
}
