/**
 * Converts between the two forms of a unit: fleet's flat list of options, and the stored document, which has a list of
 * values for each section and directive. Pure.
 */

import { isMap, type Json, type JsonMap } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { assertAtMost, UNIT_LIMITS } from './limits.ts'

export type UnitOption = { readonly section: string; readonly name: string; readonly value: string }

export const STATES = ['inactive', 'loaded', 'launched'] as const
export type UnitState = (typeof STATES)[number]

/**
 * The revision of the translation rules. A document without a revision was translated by an earlier version
 * (earlier-rules.ts).
 */
export const REVISION = 2

/**
 * Throws E_INVALID. Counts each specifier with the length of the unit's name, which is the most that it can expand to.
 */
const assertWithinLimits = (unit: string, options: readonly UnitOption[]): void => {
  assertAtMost(options.length, UNIT_LIMITS.lines, 'lines')
  let length = 0
  for (const { section, name, value } of options) {
    assertAtMost(Math.max(section.length, name.length), UNIT_LIMITS.nameCharacters, 'characters in a name')
    length += name.length + value.length
    assertAtMost(length, UNIT_LIMITS.characters, 'characters')
    length += (value.match(/%[%nNpPiIjJf]/g) ?? []).filter(found => found !== '%%').length * unit.length
    assertAtMost(length, UNIT_LIMITS.characters, 'characters, with its specifiers replaced')
    if (/[/\0\n]/.test(section) || /[\0\n]/.test(name) || value.includes('\0'))
      throw invalid(
        `the line ${JSON.stringify(name)} of the section ${JSON.stringify(section)} has a character that a unit cannot have`,
      )
  }
}

/**
 * Builds the stored document. `order` lists the directive of each line, so that clients read the unit back as they sent
 * it. Throws E_INVALID.
 */
export const toDocument = (
  name: string,
  desiredState: UnitState,
  options: readonly UnitOption[],
): JsonMap => {
  assertWithinLimits(name, options)
  // Avoid prototype pollution: names come from clients and may be `__proto__`, so they are never assigned as
  // properties.
  const valuesByName = (lines: readonly UnitOption[]): JsonMap =>
    Object.fromEntries(
      [...Map.groupBy(lines, line => line.name)].map(([key, same]) => [key, same.map(({ value }) => value)]),
    )
  const sections = [...Map.groupBy(options, ({ section }) => section)]
  return {
    name,
    desiredState,
    revision: REVISION,
    order: options.map(({ section, name: key }) => `${section}/${key}`),
    sections: Object.fromEntries(sections.map(([section, lines]) => [section, valuesByName(lines)])),
  }
}

/**
 * Lists a document's options in their original order. Options that other APIs have added go to the end of their
 * section.
 */
export const optionsOf = (document: Json): readonly UnitOption[] => {
  const { order, sections } = document as JsonMap
  const remaining = new Map<string, string[]>()
  for (const [section, names] of Object.entries(isMap(sections) ? sections : {}))
    for (const [name, values] of Object.entries(isMap(names) ? names : {}))
      remaining.set(`${section}/${name}`, [...(values as readonly string[])])
  const options: UnitOption[] = []
  const toOption = (key: string, value: string): UnitOption => {
    const at = key.indexOf('/')
    return { section: key.slice(0, at), name: key.slice(at + 1), value }
  }
  for (const key of Array.isArray(order) ? (order as readonly string[]) : []) {
    const value = remaining.get(key)?.shift()
    if (value !== undefined) options.push(toOption(key, value))
  }
  for (const [key, values] of remaining)
    for (const value of values) {
      const option = toOption(key, value)
      const last = options.findLastIndex(({ section }) => section === option.section)
      options.splice(last < 0 ? options.length : last + 1, 0, option)
    }
  return options
}

/** Throws E_INVALID. */
export const readOptions = (value: unknown): readonly UnitOption[] => {
  if (!Array.isArray(value)) throw invalid('options must be a list of lines')
  assertAtMost(value.length, UNIT_LIMITS.lines, 'lines')
  return value.map(item => {
    const { section, name, value: text } = isMap(item) ? item : {}
    if (typeof section !== 'string' || typeof name !== 'string' || typeof text !== 'string')
      throw invalid('each of the options must have a section, a name and a value')
    return { section, name, value: text }
  })
}
