/**
 * Parses Marathon's label selectors: `tier`, `tier==web`, `tier!=web`, `tier in (web, api)` and `tier notin (web)`,
 * joined by commas. Pure.
 */
import type { Labels } from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost } from '../limits.ts'

type Matches = (labels: Labels) => boolean

/** Limited because the expression PART takes quadratic time on whitespace. */
const SELECTOR_LENGTH_MAX = 1_024

/** Labels and values may contain any character if a backslash escapes it. */
const WORD = String.raw`(?:\\.|[-A-Za-z0-9_.])+`
const PART = new RegExp(
  String.raw`^\s*(${WORD})\s*(?:(==|!=)\s*(${WORD})|\s(in|notin)\s*\(([^)]*)\))?\s*(?:,|$)`,
)
const unescapeWord = (word: string): string => word.replace(/\\(.)/g, '$1')

/** Throws E_INVALID. */
export const parseSelector = (text: string): Matches => {
  assertAtMost('the label selector', text.length, 'characters', SELECTOR_LENGTH_MAX)
  const parts: Matches[] = []
  for (let rest = text; rest.trim() !== ''; ) {
    const found = PART.exec(rest)
    if (found === null)
      throw invalid(`"${text}" is not a label selector: use tier==web, tier!=web, tier in (web, api) or tier`)
    const [matched, label = '', operator, value = '', set, list = ''] = found
    const name = unescapeWord(label)
    const values = (set === undefined ? [value] : list.split(',').map(each => each.trim())).map(unescapeWord)
    const isIn: Matches = labels => labels[name] !== undefined && values.includes(labels[name])
    if (operator === undefined && set === undefined) parts.push(labels => labels[name] !== undefined)
    else if (operator === '==' || set === 'in') parts.push(isIn)
    else parts.push(labels => labels[name] !== undefined && !isIn(labels))
    rest = rest.slice(matched.length)
  }
  return labels => parts.every(matches => matches(labels))
}
