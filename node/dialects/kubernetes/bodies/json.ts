/** Parses JSON bodies within limits, with the error messages of Go's decoder, and finds duplicate keys. */
import { findExcess, findJsonExcess } from '../../../api/requests/body-limits.ts'

/** The nesting limit: deeper than any real object, and far below what would overflow a recursive reader. */
export const DEPTH_MAX = 200

const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** Throws an Error, with kube-apiserver's message where that is known. */
export const parseJson = (bytes: Uint8Array): unknown => assertWithinLimits(decodeJson(bytes))

/** Like `parseJson`, but without the limits on individual lists and keys. */
export const decodeJson = (bytes: Uint8Array): unknown => {
  const text = UTF8.decode(bytes)
  const excess = findJsonExcess(text, DEPTH_MAX)
  if (excess !== null) throw new Error(excess)
  return parsed(text)
}

/** Throws an Error that names the exceeded limit. */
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
    throw new Error(toGoMessage(text, message) ?? message, { cause: thrown })
  }
}

/** Maps V8's syntax errors to the wording of Go's encoding/json. */
const EXPECTATIONS: readonly (readonly [RegExp, string])[] = [
  [/^Expected ',' or '}' after property/, 'after object key:value pair'],
  [/^Expected (double-quoted )?property name/, 'looking for beginning of object key string'],
  [/^Expected ':' after property name/, 'after object key'],
  [/^Expected ',' or ']' after array element/, 'after array element'],
  [/^Unexpected non-whitespace character after JSON/, 'after top-level value'],
  [/^Unexpected token/, 'looking for beginning of value'],
]

const toGoMessage = (text: string, message: string): string | null => {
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

/** Returns the paths of duplicate keys, such as `spec.containers[0].image`. The text must be valid JSON. */
export const findDuplicates = (text: string): readonly string[] => {
  const duplicates: string[] = []
  /** The stack of enclosing objects and lists. `names` is null for a list, and `key` is the current key or index. */
  const stack: { readonly names: Set<string> | null; readonly path: string; key: string | number }[] = []
  const pathHere = (): string => {
    const inner = stack.at(-1)
    if (inner === undefined) return ''
    if (inner.names === null) return `${inner.path}[${inner.key}]`
    return inner.path === '' ? String(inner.key) : `${inner.path}.${inner.key}`
  }
  let isName = false
  for (const [token] of text.matchAll(TOKEN)) {
    const inner = stack.at(-1)
    if (token === '{' || token === '[') {
      isName = token === '{'
      stack.push({ names: isName ? new Set() : null, path: pathHere(), key: 0 })
    } else if (token === '}' || token === ']') {
      stack.pop()
      isName = false
    } else if (token === ',') {
      isName = inner!.names !== null
      if (!isName) (inner!.key as number)++
    } else if (token === ':') isName = false
    else if (isName) {
      const name = JSON.parse(token) as string
      inner!.key = name
      if (inner!.names!.has(name)) duplicates.push(pathHere())
      inner!.names!.add(name)
    }
  }
  return duplicates
}
