/** Parses a Dockerfile just enough to find and replace its image references. The engine validates the rest. Pure. */

type Arguments = Readonly<Record<string, string | null>>

export type Instruction = {
  /** The uppercase keyword, such as `FROM`. */
  readonly keyword: string
  /** The instruction with its continuation lines joined. */
  readonly text: string
  /** The words after the keyword, with their offsets in `text`. */
  readonly words: readonly Word[]
  /** The range of line indexes, excluding heredoc bodies. */
  readonly firstLine: number
  readonly lastLine: number
}

type Word = { readonly text: string; readonly at: number }

/** A reference to an image or a build stage. */
type Reference = {
  readonly instruction: Instruction
  readonly word: Word
  /** The name after build arguments are expanded. */
  readonly name: string
  /** The index of the stage that the instruction belongs to. */
  readonly stage: number
  /** The index of the referenced stage. Null if the name refers to an image. */
  readonly target: number | null
}

/** The `escape` parser directive, which changes the line continuation character. */
const ESCAPE = /^#[ \t]*escape[ \t]*=[ \t]*([\\`])/im
const WORD = /(?:"[^"]*"|'[^']*'|\S)+/g
const HEREDOC = /^\d*<<-?(["']?)([\w.-]+)\1$/
const WITH_HEREDOCS: ReadonlySet<string> = new Set(['RUN', 'COPY', 'ADD', 'ONBUILD'])

const isBlank = (line: string): boolean => /^\s*(#|$)/.test(line)

export const parseInstructions = (dockerfile: string): readonly Instruction[] => {
  const continuation = ESCAPE.exec(dockerfile)?.[1] ?? '\\'
  const lines = dockerfile.split(/\r?\n/)
  const instructions: Instruction[] = []
  for (let at = 0; at < lines.length; at++) {
    if (isBlank(lines[at]!)) continue
    const firstLine = at
    let text = ''
    for (; at < lines.length; at++) {
      const line = lines[at]!.trimEnd()
      if (isBlank(line)) continue
      const isContinued = line.endsWith(continuation)
      text += isContinued ? line.slice(0, -1) : line
      if (!isContinued) break
    }
    const [first, ...words] = [...text.matchAll(WORD)].map(match => ({ text: match[0], at: match.index }))
    const keyword = first?.text.toUpperCase() ?? ''
    instructions.push({ keyword, text, words, firstLine, lastLine: Math.min(at, lines.length - 1) })
    for (const word of WITH_HEREDOCS.has(keyword) ? words : []) {
      const terminator = HEREDOC.exec(word.text)?.[2]
      if (terminator === undefined) continue
      do at++
      while (at < lines.length && lines[at]!.trimStart() !== terminator)
    }
  }
  return instructions
}

/**
 * Limits the length of a word and of its expansions. A longer word is not an image name. Without a limit, each `ARG`
 * could double the previous one.
 */
const WORD_LENGTH_MAX = 1_024
/** Limits the lookups on other nodes, one per image. The engine pulls any further images itself. */
const IMAGES_MAX = 100

/**
 * Expands `$NAME`, `${NAME}`, `${NAME:-other}` and `${NAME:+other}`. Returns an empty string if the result is too long.
 */
const expand = (word: string, values: ReadonlyMap<string, string>): string => {
  if (word.length > WORD_LENGTH_MAX) return ''
  let inserted = 0
  const result = word
    .replace(/^(["'])(.*)\1$/, '$2')
    .replace(/\$(?:(\w+)|\{(\w+)(?::?([-+])([^}]*))?\})/g, (_whole, plain, braced, sign, other = '') => {
      const value = values.get(plain ?? braced) ?? ''
      if (sign === '+') return value === '' ? '' : other
      inserted += value.length
      if (inserted > WORD_LENGTH_MAX) return ''
      return value === '' && sign === '-' ? other : value
    })
  return inserted > WORD_LENGTH_MAX ? '' : result
}

/** The values of `COPY --from=NAME` and `RUN --mount=from=NAME`. */
const findSources = ({ keyword, words }: Instruction): readonly Word[] => {
  const pattern = { COPY: /^(--from=)(.+)/, RUN: /^(--mount=(?:.*,)?from=)([^,]+)/ }[keyword]
  if (pattern === undefined) return []
  const flagCount = words.findIndex(({ text }) => !text.startsWith('--'))
  return words.slice(0, flagCount < 0 ? undefined : flagCount).flatMap(({ text, at }) => {
    const [, prefix = '', name] = pattern.exec(text) ?? []
    return name === undefined ? [] : [{ text: name, at: at + prefix.length }]
  })
}

/** `given` has the client's build arguments, which override the defaults of `ARG`. */
const findReferences = (dockerfile: string, given: Arguments) => {
  const values = new Map<string, string>()
  const stages = new Map<string, number>()
  const references: Reference[] = []
  let stage = -1
  const add = (instruction: Instruction, word: Word): void => {
    const name = expand(word.text, values)
    const target = /^\d+$/.test(name) ? Number(name) : (stages.get(name.toLowerCase()) ?? null)
    if (name !== '' && name !== 'scratch') references.push({ instruction, word, name, stage, target })
  }
  for (const instruction of parseInstructions(dockerfile)) {
    const { keyword, words } = instruction
    if (keyword === 'ARG' && stage < 0)
      for (const { text } of words) {
        const [, name = '', value = ''] = /^(\w+)(?:=(.*))?$/.exec(text) ?? []
        values.set(name, (Object.hasOwn(given, name) ? given[name] : null) ?? expand(value, values))
      }
    if (keyword === 'FROM') {
      stage++
      const [image, as, name] = words.filter(({ text }) => !text.startsWith('--'))
      if (image !== undefined) add(instruction, image)
      if (name !== undefined && as?.text.toUpperCase() === 'AS') stages.set(name.text.toLowerCase(), stage)
    }
    for (const word of findSources(instruction)) add(instruction, word)
  }
  return { references, stages, lastStage: stage }
}

const imagesAmong = (references: readonly Reference[]): readonly string[] =>
  [...new Set(references.filter(({ target }) => target === null).map(({ name }) => name))].slice(
    0,
    IMAGES_MAX,
  )

/** The images that any stage uses. */
export const imagesIn = (dockerfile: string, given: Arguments): readonly string[] =>
  imagesAmong(findReferences(dockerfile, given).references)

/**
 * Returns the images that a stage depends on, directly or through earlier stages. A null `target` selects the last
 * stage.
 */
export const findImagesOfTarget = (
  dockerfile: string,
  given: Arguments,
  target: string | null,
): readonly string[] => {
  const { references, stages, lastStage } = findReferences(dockerfile, given)
  const needed = new Set([stages.get(target?.toLowerCase() ?? '') ?? lastStage])
  for (const reference of references.toReversed())
    if (needed.has(reference.stage) && reference.target !== null) needed.add(reference.target)
  return imagesAmong(references.filter(({ stage }) => needed.has(stage)))
}

/**
 * The keys of `replacements` are the names that `imagesIn` returns. Line numbers are preserved, so that the engine's
 * errors match the user's file.
 */
export const replaceImages = (
  dockerfile: string,
  given: Arguments,
  replacements: ReadonlyMap<string, string>,
): string => {
  const replaced = findReferences(dockerfile, given).references.filter(
    ({ name, target }) => target === null && replacements.has(name),
  )
  const lines = dockerfile.split(/\r?\n/)
  for (const [{ text, firstLine, lastLine }, own] of Map.groupBy(replaced, each => each.instruction)) {
    lines.fill('', firstLine, lastLine)
    lines[lastLine] = own.reduceRight(
      (line, { word, name }) =>
        `${line.slice(0, word.at)}${replacements.get(name)}${line.slice(word.at + word.text.length)}`,
      text,
    )
  }
  return lines.join('\n')
}
