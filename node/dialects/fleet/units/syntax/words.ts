/** Parses and formats systemd command lines, and expands their variables and specifiers. Pure. */

import { splitWords } from '../../../../api/manifests/shell-words.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import type { ExpansionBudget } from './limits.ts'
import { type UnitName, withSpecifiers } from './names.ts'
import { quoteWord, splitLine } from './split-line.ts'

/**
 * A literal string, or a variable that only the node can resolve. With `isSplit`, the variable's value is split into
 * separate arguments.
 */
export type Part = string | { readonly variable: string; readonly isSplit?: true }
export type Word = readonly Part[]

/** For the specifiers `%H` and `%m`, the equivalent environment variable that every container has. */
const NODE_SPECIFIERS = { H: 'TUTTI_NODE', m: 'MACHINE_ID' } as const
/** Specifiers that the generated script computes, and the shell variables that hold them. */
export const SCRIPT_SPECIFIERS = { l: 'tutti__host', b: 'tutti__boot', v: 'tutti__kernel' } as const
const SPECIFIERS: Readonly<Record<string, string>> = { ...NODE_SPECIFIERS, ...SCRIPT_SPECIFIERS }

/** The variables that a command can refer to. `fromFile` is set if a file on the node may define more. */
export type Variables = {
  readonly unit: UnitName
  readonly known: Readonly<Record<string, string>>
  readonly fromFile: boolean
  /** Variables whose value is the node's name (`%H`) or id (`%m`). */
  readonly ofNode?: Readonly<Record<string, 'H' | 'm'>>
  /** Whether a file on the node may override the known variables, so that none can be expanded before run time. */
  readonly filesOverride?: boolean
  /** Additional variables that are set at run time. */
  readonly atRuntime?: ReadonlySet<string>
  readonly budget: ExpansionBudget
}

const NODE_VARIABLES = new Set([
  'COREOS_PRIVATE_IPV4',
  'COREOS_PUBLIC_IPV4',
  ...Object.values(NODE_SPECIFIERS),
])
const REFERENCE = /\$\$|\$\{(\w+)\}|%([%Hmlbv])/g
const SPECIFIER = /%()([%Hmlbv])/g

/**
 * Splits a command line into words, and expands the known variables. With `isLiteral`, dollar signs are not special.
 * Throws E_INVALID.
 */
export const readWords = (line: string, variables: Variables, isLiteral = false): readonly Word[] => {
  const split = splitLine(withSpecifiers(line, variables.unit, '%%'))
  if (!split.ok) throw invalid(`the command "${line}" ${split.message}`)
  const { budget } = variables
  budget.spendWords(split.words.length)
  if (isLiteral) return split.words.map(word => parseParts(word, variables, SPECIFIER))
  return split.words.flatMap((word): readonly Word[] => {
    const [, standalone] = /^\$(\w+)$/.exec(word) ?? []
    if (standalone === undefined) return [parseParts(word, variables)]
    const value = lookUp(standalone, variables)
    // A standalone `$NAME` expands to zero or more words.
    if (typeof value !== 'string')
      return [[NODE_VARIABLES.has(value.variable) ? value : { ...value, isSplit: true }]]
    const words = splitValue(value)
    budget.spendWords(words.length)
    return words.map(part => [part])
  })
}

/** Splits a variable's value into words, honoring quotes. */
const splitValue = (value: string): readonly string[] => {
  const split = splitWords(value)
  return split.ok ? split.words : value.split(/\s+/).filter(Boolean)
}

/** The approximate length of a variable reference in a script, excluding the name. */
const REFERENCE_LENGTH = 16

const lookUp = (name: string, variables: Variables): Part => {
  const { known, fromFile, ofNode = {}, filesOverride, atRuntime, budget } = variables
  budget.spendCharacters(REFERENCE_LENGTH)
  // A shell would treat a name that starts with a digit as a positional parameter.
  if (/^\d/.test(name)) return ''
  if (filesOverride) return { variable: name }
  if (Object.hasOwn(ofNode, name)) return { variable: NODE_SPECIFIERS[ofNode[name]!] }
  if (!Object.hasOwn(known, name))
    return NODE_VARIABLES.has(name) || fromFile || atRuntime?.has(name) ? { variable: name } : ''
  budget.spendCharacters(known[name]!.length)
  return known[name]!
}

const parseParts = (word: string, variables: Variables, references = REFERENCE): Word => {
  const parts: Part[] = []
  let end = 0
  for (const match of word.matchAll(references)) {
    const [full, name, specifier] = match
    parts.push(word.slice(end, match.index))
    end = match.index + full.length
    if (name) parts.push(lookUp(name, variables))
    else if (specifier !== undefined && specifier !== '%') parts.push({ variable: SPECIFIERS[specifier]! })
    else parts.push(full.slice(1))
  }
  parts.push(word.slice(end))
  return parts.filter(part => part !== '')
}

export const hasVariable = (words: readonly Word[]): boolean =>
  words.flat().some(part => typeof part !== 'string')

/** The first variable that is undefined until the unit's environment files are read. Null if there is none. */
export const unknownVariable = (words: readonly Word[]): string | null => {
  const found = words.flat().find(part => typeof part !== 'string' && !NODE_VARIABLES.has(part.variable))
  return found === undefined || typeof found === 'string' ? null : found.variable
}

export const plainText = (word: Word): string => word.join('')

/** Formats a word with its variables as `$(NAME)`, which the node expands if `expandVariables` is set. */
export const expandedText = (word: Word): string =>
  word.map(part => (typeof part === 'string' ? part.replaceAll('$', '$$$$') : `$(${part.variable})`)).join('')

/** The inverse of `readWords`. `isExpanded` means that the words are in the format of `expandedText`. */
export const writeWords = (words: readonly string[], isExpanded = false): string =>
  words
    .map(word => quoteWord(isExpanded ? word.replace(EXPANDED, unexpanded) : word.replace(/[$%]/g, '$&$&')))
    .join(' ')

const EXPANDED = /\$\((\w+)\)|\$\$|[$%]/g
const unexpanded = (found: string, name?: string): string =>
  name === undefined ? (found === '$$' ? '$$' : found + found) : `\${${name}}`
