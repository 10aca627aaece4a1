/**
 * Parses YAML as kube-apiserver does: `yes` and `on` are booleans, and dates and times are strings. The parser is slow,
 * so limits are checked before and during parsing.
 */
import {
  Composer,
  CST,
  type Document,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  Lexer,
  Parser,
  type Tags,
} from 'yaml'
import { BODY_VALUES_MAX, TOO_MANY_VALUES } from '../../../api/requests/body-limits.ts'
import { assertWithinLimits, DEPTH_MAX } from './json.ts'

/**
 * Large enough for a Secret of 1 MiB in base64. It also bounds the total length of all scalars after alias expansion.
 */
const LENGTH_MAX = 1.5 * 1024 * 1024
/**
 * The limit on lexer tokens: scalars, indicators and line breaks. Each costs the parser several microseconds and an
 * allocation.
 */
const TOKENS_MAX = 20_000
/** A block scalar is one token, but the parser allocates objects for each of its lines. */
const LINES_MAX = 50_000
/** The total length of double-quoted scalars. The parser allocates an object for each of their characters. */
const QUOTED_LENGTH_MAX = 256 * 1024
/** The limit on anchors plus aliases. The parser searches all of them for each alias. */
const REFERENCES_MAX = 1_000

const UTF8 = new TextDecoder('utf-8', { fatal: true })

const TYPED = new Set(
  ['timestamp', 'binary', 'omap', 'pairs', 'set'].map(name => `tag:yaml.org,2002:${name}`),
)

const OPTIONS = {
  version: '1.1',
  merge: true,
  customTags: (tags: Tags) =>
    tags.filter(
      tag => typeof tag === 'string' || !(TYPED.has(tag.tag) || ('format' in tag && tag.format === 'TIME')),
    ),
  stringKeys: true,
  // The parser's own check is quadratic. `checkUniqueKeys` replaces it.
  uniqueKeys: false,
  logLevel: 'error',
} as const

/** A syntax error, or an exceeded limit, at an offset of the text. */
class Malformed extends Error {
  readonly offset: number

  constructor(message: string, offset: number) {
    super(message)
    this.offset = offset
  }
}

/** Throws an Error if the text is malformed or exceeds a limit. */
export const parseYaml = (bytes: Uint8Array): unknown => {
  const text = UTF8.decode(bytes)
  try {
    if (text.length > LENGTH_MAX) throw new Error(tooMany(LENGTH_MAX, 'characters'))
    if (text.split('\n', LINES_MAX + 1).length > LINES_MAX) throw new Error(tooMany(LINES_MAX, 'lines'))
    const document = compose(text)
    checkExpansion(document)
    return assertWithinLimits(document.toJS({ maxAliasCount: -1 }))
  } catch (cause) {
    const position = cause instanceof Malformed ? formatPosition(text, cause.offset) : ''
    throw new Error(`yaml: ${(cause as Error).message}${position}`, { cause })
  }
}

const tooMany = (max: number, things: string): string =>
  `the body has more than ${max} ${things}; send larger documents as JSON`

const formatPosition = (text: string, offset: number): string => {
  const lines = text.slice(0, offset).split('\n')
  return ` at line ${lines.length}, column ${lines.at(-1)!.length + 1}`
}

type Source = number | readonly [number, number] | { readonly offset: number }

const compose = (text: string): Document.Parsed => {
  const composer = new Composer(OPTIONS)
  let first: Malformed | null = null
  // Replace the composer's error listener, for which it has no option. The default one creates an Error with a stack
  // trace for every mistake.
  Object.assign(composer, {
    onError: (source: Source, _code: string, message: string, isWarning?: boolean): void => {
      const offset = typeof source === 'number' ? source : 'offset' in source ? source.offset : source[0]
      if (isWarning !== true) first ??= new Malformed(message, offset)
    },
  })
  const [document, second] = composer.compose(tokenize(text), true, text.length)
  const problem = first ?? document!.errors[0]
  if (problem !== undefined) throw problem
  if (second !== undefined) throw new Malformed('Source contains multiple documents', second.range[0])
  return document!
}

function* tokenize(text: string): Generator<CST.Token> {
  const parser = new Parser()
  const checked = (token: CST.Token): CST.Token => {
    if (token.type === 'error') throw new Malformed(token.message, token.offset)
    return token
  }
  let [count, quotedLength] = [0, 0]
  for (const lexeme of new Lexer().lex(text)) {
    // The lexer emits a marker before each scalar, which is not counted.
    if (lexeme !== CST.SCALAR && ++count > TOKENS_MAX) throw new Error(tooMany(TOKENS_MAX, 'tokens'))
    if (lexeme.startsWith('"')) quotedLength += lexeme.length
    if (quotedLength > QUOTED_LENGTH_MAX)
      throw new Error(tooMany(QUOTED_LENGTH_MAX, 'characters in double quotes'))
    for (const token of parser.next(lexeme)) yield checked(token)
    // The stack also holds the document and a scalar.
    if (parser.stack.length > DEPTH_MAX + 2) throw new Malformed('exceeded max depth', parser.offset)
  }
  for (const token of parser.end()) yield checked(token)
}

type Size = { readonly values: number; readonly length: number }

/** Rejects duplicate keys, and documents that are too large with their aliases expanded ("billion laughs"), without expanding any. */
const checkExpansion = (document: Document.Parsed): void => {
  /** The expanded size of each anchor, or null while the anchor's own content is being measured. */
  const anchors = new Map<string, Size | null>()
  let [values, length, references] = [0, 0, 0]
  const add = (size: Size): void => {
    values += size.values
    length += size.length
    if (values > BODY_VALUES_MAX) throw new Error(`${TOO_MANY_VALUES}, with its aliases expanded`)
    if (length > LENGTH_MAX) throw new Error(tooMany(LENGTH_MAX, 'characters, with its aliases expanded'))
  }
  const countReference = (): void => {
    if (++references > REFERENCES_MAX) throw new Error(tooMany(REFERENCES_MAX, 'anchors and aliases'))
  }
  const visit = (node: unknown): void => {
    if (isPair(node)) {
      visit(node.key)
      visit(node.value)
    } else if (isAlias(node)) {
      countReference()
      const size = anchors.get(node.source)
      if (size === null) throw new Malformed(`anchor '${node.source}' contains itself`, node.range?.[0] ?? 0)
      if (size !== undefined) add(size)
    } else if (isScalar(node) || isCollection(node)) {
      const before = { values, length }
      if (node.anchor !== undefined) {
        countReference()
        anchors.set(node.anchor, null)
      }
      add({ values: 1, length: isScalar(node) ? (node.source?.length ?? 0) : 0 })
      if (isMap(node)) checkUniqueKeys(node.items)
      if (isCollection(node)) for (const item of node.items) visit(item)
      // A nested anchor of the same name comes later in the text, and replaces this one.
      if (node.anchor !== undefined && anchors.get(node.anchor) === null)
        anchors.set(node.anchor, { values: values - before.values, length: length - before.length })
    }
  }
  visit(document.contents)
}

const checkUniqueKeys = (pairs: readonly { readonly key: unknown }[]): void => {
  const seen = new Set<unknown>()
  for (const { key } of pairs) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) throw new Malformed('Map keys must be unique', key.range?.[0] ?? 0)
    seen.add(key.value)
  }
}
