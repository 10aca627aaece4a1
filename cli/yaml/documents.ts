/**
 * Parses YAML text into documents. Size limits are checked while lexing, so that an oversized file is rejected before
 * it costs much time or memory.
 */
import { Composer, type CST, type Document, type ErrorCode, Lexer, Parser } from 'yaml'

export type Limits = {
  /**
   * Limit on lexer tokens (scalars, punctuation, line breaks, comments) in the whole file. Parsing time is proportional
   * to their number.
   */
  readonly parts: number
  readonly documents: number
  /** Limit on the entries of maps and lists in one document. */
  readonly values: number
  readonly depth: number
}

/** Reports an error at a character offset. The message has no final period. */
export type Complain = (offset: number, message: string) => void

const ERRORS_MAX = 20

/** Hints for the most common cause of these parser errors. */
const HINTS: { readonly [Code in ErrorCode]?: string } = {
  BLOCK_AS_IMPLICIT_KEY: 'a string with a colon and a space must be quoted',
  BAD_SCALAR_START: 'a string that starts with this character must be quoted',
}

/** Thrown to abort the parser, which would otherwise report every error in a file that consists of errors. */
class ParseAborted extends Error {}

/**
 * Returns the documents in order. Errors go to `onError`, and the result is then unusable. Runs in linear time:
 * duplicate keys are detected later in plain.ts, because the library's own check is quadratic.
 */
export const readDocuments = (
  text: string,
  limits: Limits,
  onError: Complain,
): readonly Document.Parsed[] => {
  let errorCount = 0
  const refuse: Complain = (offset, message) => {
    onError(offset, message)
    if (++errorCount === ERRORS_MAX) throw new ParseAborted()
  }
  const composer = new Composer({ uniqueKeys: false, keepSourceTokens: true })
  // Replace the library's error handler, which creates an Error with a stack trace for each problem. There is no
  // option for this.
  Object.assign(composer, {
    onError: (source: Source, code: ErrorCode, message: string, isWarning?: boolean): void => {
      const hint = HINTS[code]
      if (isWarning !== true) refuse(offsetOf(source), hint === undefined ? message : `${message}: ${hint}`)
    },
  })
  try {
    return [...composer.compose(tokenize(text, limits, refuse))] as Document.Parsed[]
  } catch (thrown) {
    if (thrown instanceof ParseAborted) return []
    throw thrown
  }
}

type Source = number | readonly [number, number] | { readonly offset: number }

const offsetOf = (source: Source): number =>
  typeof source === 'number' ? source : 'offset' in source ? source.offset : source[0]

function* tokenize(text: string, limits: Limits, refuse: Complain): Generator<CST.Token> {
  const parser = new Parser()
  const abort = (message: string): never => {
    refuse(parser.offset, message)
    throw new ParseAborted()
  }
  let parts = 0
  let documents = 0
  // A flow map has both a colon and a comma per entry, so the two are counted separately.
  let entries = 0
  let commas = 0
  for (const part of new Lexer().lex(text)) {
    if (++parts > limits.parts) abort(`the file holds more than ${limits.parts} YAML tokens`)
    for (const token of parser.next(part)) {
      if (token.type === 'error') {
        refuse(token.offset, token.message)
        continue
      }
      if (token.type === 'document') {
        if (++documents > limits.documents) abort(`the file holds more than ${limits.documents} documents`)
        entries = 0
        commas = 0
      }
      yield token
    }
    if (part === ':' || part === '-') entries++
    else if (part === ',') commas++
    if (Math.max(entries, commas) > limits.values)
      abort(`the workload holds more than ${limits.values} values`)
    // The parser's stack also holds the document and the innermost scalar.
    if (parser.stack.length > limits.depth + 2) abort(`is nested deeper than ${limits.depth} levels`)
  }
  for (const token of parser.end()) {
    if (token.type === 'error') refuse(token.offset, token.message)
    else yield token
  }
}
