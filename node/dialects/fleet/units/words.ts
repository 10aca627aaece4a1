/** Command lines of systemd: words with variables of the unit and of its node. Pure. */

import { splitWords } from '../../../api/manifests/shell-words.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import type { ExpansionBudget } from './limits.ts'
import { type UnitName, withSpecifiers } from './names.ts'
import { quoteWord, splitLine } from './split-line.ts'

/** A text, or a variable that only the node knows. `isSplit`: each of its words is one of the command. */
export type Part = string | { readonly variable: string; readonly isSplit?: true }
export type Word = readonly Part[]

/** What containers always have, by the specifier that means the same. */
const OF_NODE = { H: 'TUTTI_NODE', m: 'MACHINE_ID' } as const
/** Specifiers that the script of a unit computes, and the variables that hold them. */
export const SCRIPT_SPECIFIERS = { l: 'tutti__host', b: 'tutti__boot', v: 'tutti__kernel' } as const
const SPECIFIERS: Readonly<Record<string, string>> = { ...OF_NODE, ...SCRIPT_SPECIFIERS }

/** `fromFile`: a file on the node may have further ones. */
export type Variables = {
  readonly unit: UnitName
  readonly known: Readonly<Record<string, string>>
  readonly fromFile: boolean
  /** Those that have the name or the id of the node. */
  readonly ofNode?: Readonly<Record<string, 'H' | 'm'>>
  /** A file on the node may replace the known ones, so none is replaced before the command runs. */
  readonly filesOverride?: boolean
  /** Further ones that are set when the command runs. */
  readonly atRuntime?: ReadonlySet<string>
  readonly budget: ExpansionBudget
}

const NODE_VARIABLES = new Set(['COREOS_PRIVATE_IPV4', 'COREOS_PUBLIC_IPV4', ...Object.values(OF_NODE)])
const REFERENCE = /\$\$|\$\{(\w+)\}|%([%Hmlbv])/g
const SPECIFIER = /%()([%Hmlbv])/g

/** `isLiteral`: dollar signs are no variables. Throws E_INVALID. */
export const readWords = (line: string, variables: Variables, isLiteral = false): readonly Word[] => {
  const split = splitLine(withSpecifiers(line, variables.unit, '%%'))
  if (!split.ok) throw invalid(`the command "${line}" ${split.message}`)
  const { budget } = variables
  budget.spendWords(split.words.length)
  if (isLiteral) return split.words.map(word => partsOf(word, variables, SPECIFIER))
  return split.words.flatMap((word): readonly Word[] => {
    const [, alone] = /^\$(\w+)$/.exec(word) ?? []
    if (alone === undefined) return [partsOf(word, variables)]
    const value = lookUp(alone, variables)
    // By itself, a variable may have several words, or none.
    if (typeof value !== 'string')
      return [[NODE_VARIABLES.has(value.variable) ? value : { ...value, isSplit: true }]]
    const words = splitValue(value)
    budget.spendWords(words.length)
    return words.map(part => [part])
  })
}

/** Its words may have quotes. */
const splitValue = (value: string): readonly string[] => {
  const split = splitWords(value)
  return split.ok ? split.words : value.split(/\s+/).filter(Boolean)
}

/** What a reference to a variable costs in a script, beside its name. */
const REFERENCE_LENGTH = 16

const lookUp = (name: string, variables: Variables): Part => {
  const { known, fromFile, ofNode = {}, filesOverride, atRuntime, budget } = variables
  budget.spendCharacters(REFERENCE_LENGTH)
  // A shell would take these for its own arguments.
  if (/^\d/.test(name)) return ''
  if (filesOverride) return { variable: name }
  if (Object.hasOwn(ofNode, name)) return { variable: OF_NODE[ofNode[name]!] }
  if (!Object.hasOwn(known, name))
    return NODE_VARIABLES.has(name) || fromFile || atRuntime?.has(name) ? { variable: name } : ''
  budget.spendCharacters(known[name]!.length)
  return known[name]!
}

const partsOf = (word: string, variables: Variables, references = REFERENCE): Word => {
  const parts: Part[] = []
  let end = 0
  for (const match of word.matchAll(references)) {
    const [whole, name, specifier] = match
    parts.push(word.slice(end, match.index))
    end = match.index + whole.length
    if (name) parts.push(lookUp(name, variables))
    else if (specifier !== undefined && specifier !== '%') parts.push({ variable: SPECIFIERS[specifier]! })
    else parts.push(whole.slice(1))
  }
  parts.push(word.slice(end))
  return parts.filter(part => part !== '')
}

export const hasVariable = (words: readonly Word[]): boolean =>
  words.flat().some(part => typeof part !== 'string')

/** The first that is not there before the unit's own files are read; null: there is none. */
export const unknownVariable = (words: readonly Word[]): string | null => {
  const found = words.flat().find(part => typeof part !== 'string' && !NODE_VARIABLES.has(part.variable))
  return found === undefined || typeof found === 'string' ? null : found.variable
}

export const plainText = (word: Word): string => word.join('')

/** `$(NAME)`, which the node replaces where `expandVariables` is set. */
export const expandedText = (word: Word): string =>
  word.map(part => (typeof part === 'string' ? part.replaceAll('$', '$$$$') : `$(${part.variable})`)).join('')

/** The line of a unit that `readWords` reads as these words. `isExpanded`: they are as `expandedText` makes them. */
export const writeWords = (words: readonly string[], isExpanded = false): string =>
  words
    .map(word => quoteWord(isExpanded ? word.replace(EXPANDED, unexpanded) : word.replace(/[$%]/g, '$&$&')))
    .join(' ')

const EXPANDED = /\$\((\w+)\)|\$\$|[$%]/g
const unexpanded = (found: string, name?: string): string =>
  name === undefined ? (found === '$$' ? '$$' : found + found) : `\${${name}}`
