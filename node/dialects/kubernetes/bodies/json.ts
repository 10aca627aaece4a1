/** JSON as clients send it. */
import { findExcess, findJsonExcess } from '../../../api/requests/body-limits.ts'

/** Deeper than any object. A recursive reader could take much more. */
export const DEPTH_MAX = 200

const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** Throws an Error that says what is wrong, in the words of the original server where they are known. */
export const parseJson = (bytes: Uint8Array): unknown => assertWithinLimits(decodeJson(bytes))

/** As `parseJson`, without the limits on single lists and keys. */
export const decodeJson = (bytes: Uint8Array): unknown => {
  const text = UTF8.decode(bytes)
  const excess = findJsonExcess(text, DEPTH_MAX)
  if (excess !== null) throw new Error(excess)
  return parsed(text)
}

/** Throws an Error that names the limit. */
export const assertWithinLimits = <Document>(document: Document): Document => {
  const excess = findExcess(document, DEPTH_MAX)
  if (excess !== null) throw new Error(excess)
  return document
}

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch (thrown) {
    const { message } = thrown as Error
    throw new Error(originalWords(text, message) ?? message, { cause: thrown })
  }
}

/** What the engine expected, and how Go says it. */
const EXPECTATIONS: readonly (readonly [RegExp, string])[] = [
  [/^Expected ',' or '}' after property/, 'after object key:value pair'],
  [/^Expected (double-quoted )?property name/, 'looking for beginning of object key string'],
  [/^Expected ':' after property name/, 'after object key'],
  [/^Expected ',' or ']' after array element/, 'after array element'],
  [/^Unexpected non-whitespace character after JSON/, 'after top-level value'],
  [/^Unexpected token/, 'looking for beginning of value'],
]

const originalWords = (text: string, message: string): string | null => {
  if (/^Unexpected end|^Unterminated/.test(message)) return 'unexpected end of JSON input'
  const expected = EXPECTATIONS.find(([pattern]) => pattern.test(message))?.[1]
  const position = /at position (\d+)/.exec(message)?.[1]
  if (Number(position) >= text.length) return 'unexpected end of JSON input'
  const character =
    position === undefined ? /^Unexpected token '(.)'/su.exec(message)?.[1] : text[Number(position)]
  return expected === undefined || character === undefined
    ? null
    : `invalid character '${character}' ${expected}`
}

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g

/** `spec.containers[0].image`. The text is valid JSON. */
export const duplicatesIn = (text: string): readonly string[] => {
  const duplicates: string[] = []
  /** The objects and lists around the present place. `names` null: a list. */
  const around: { readonly names: Set<string> | null; readonly path: string; place: string | number }[] = []
  const pathHere = (): string => {
    const inner = around.at(-1)
    if (inner === undefined) return ''
    if (inner.names === null) return `${inner.path}[${inner.place}]`
    return inner.path === '' ? String(inner.place) : `${inner.path}.${inner.place}`
  }
  let isName = false
  for (const [token] of text.matchAll(TOKEN)) {
    const inner = around.at(-1)
    if (token === '{' || token === '[') {
      isName = token === '{'
      around.push({ names: isName ? new Set() : null, path: pathHere(), place: 0 })
    } else if (token === '}' || token === ']') {
      around.pop()
      isName = false
    } else if (token === ',') {
      isName = inner!.names !== null
      if (!isName) (inner!.place as number)++
    } else if (token === ':') isName = false
    else if (isName) {
      const name = JSON.parse(token) as string
      inner!.place = name
      if (inner!.names!.has(name)) duplicates.push(pathHere())
      inner!.names!.add(name)
    }
  }
  return duplicates
}
