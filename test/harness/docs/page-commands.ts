/**
 * Extracts the commands of a Markdown page, so that tests run exactly what readers see. Commands stand in `console`
 * blocks after a prompt, `$ ` or `HOST$ `. The lines up to the next prompt are their output.
 */

export type PageCommand = {
  /** The name before the `$` of the prompt, or null for a bare `$`. */
  readonly host: string | null
  /** Shell source as written, with comments, continuation lines and here-documents. */
  readonly command: string
  /** The output that the page shows, without blank lines. */
  readonly output: readonly string[]
  /** The nearest heading above the command. */
  readonly heading: string
  /** The line of the prompt, counted from 1. */
  readonly line: number
}

const PROMPT = /^([a-z][\w-]*)?\$ +(\S.*)$/
const HERE_DOCUMENT = /<<-? *['"]?(\w+)['"]?/
/** Blocks of these languages hold commands without prompts, which no test would run. */
const SHELL_LANGUAGES = ['', 'sh', 'bash', 'shell']
const ELLIPSIS = '…'

const isComplete = (command: string): boolean => {
  const delimiter = HERE_DOCUMENT.exec(command)?.[1]
  return delimiter === undefined ? !command.endsWith('\\') : command.endsWith(`\n${delimiter}`)
}

/** Throws if a block could hide a command: a shell block without prompts, or text before the first prompt. */
export const parseCommands = (markdown: string): PageCommand[] => {
  const commands: PageCommand[] = []
  let heading = ''
  let language: string | null = null
  let current: (PageCommand & { command: string; output: string[] }) | null = null
  for (const [index, text] of markdown.split('\n').entries()) {
    const line = index + 1
    if (text.startsWith('```')) {
      if (current !== null && !isComplete(current.command))
        throw new Error(`line ${current.line}: the command is incomplete`)
      current = null
      language = language === null ? text.slice(3).trim() : null
      if (language !== null && SHELL_LANGUAGES.includes(language))
        throw new Error(`line ${line}: use a "console" block with prompts, or "text" if it has no commands`)
    } else if (language === null) heading = /^#+ (.*)/.exec(text)?.[1] ?? heading
    else if (language === 'console') {
      const [, host = null, command] = PROMPT.exec(text) ?? []
      if (current !== null && !isComplete(current.command)) current.command += `\n${text}`
      else if (command !== undefined) {
        current = { host, command, output: [], heading, line }
        commands.push(current)
      } else if (current === null) throw new Error(`line ${line}: a "console" block must begin with a prompt`)
      else if (text.trim() !== '') current.output.push(text)
    }
  }
  return commands
}

/**
 * Compares output with what a page shows, and returns whether they match. Blank lines and the width of spaces do not
 * matter. `…` stands for any text within a line, or, alone on its line, for any number of lines. Matches of `volatile`,
 * global patterns for ages or IDs, are equal to each other.
 */
export const matchesOutput = (
  shown: readonly string[],
  output: string,
  volatile: readonly RegExp[] = [],
): boolean => {
  const normalize = (lines: readonly string[]): string[] =>
    lines
      .map(line => line.trim().replace(/\s+/g, ' '))
      .filter(line => line !== '')
      .map(line => volatile.reduce((text, pattern, at) => text.replace(pattern, `<${at}>`), line))
  const quote = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
  const patterns = normalize(shown).map(line =>
    line === ELLIPSIS ? '(?:.*\n)*' : `${line.split(ELLIPSIS).map(quote).join('.*')}\n`,
  )
  const lines = normalize(output.split(/\r?\n|\r/)).map(line => `${line}\n`)
  return new RegExp(`^${patterns.join('')}$`).test(lines.join(''))
}
