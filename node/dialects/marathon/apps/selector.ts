/** Label selectors: `tier`, `tier==web`, `tier!=web`, `tier in (web, api)`, `tier notin (web)`, joined by commas. Pure. */
import type { Labels } from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost } from '../limits.ts'

type Matches = (labels: Labels) => boolean

/** PART takes quadratic time on white space. */
const SELECTOR_LENGTH_MAX = 1_024

/** Labels and values may have any sign behind a backslash. */
const WORD = String.raw`(?:\\.|[-A-Za-z0-9_.])+`
const PART = new RegExp(
  String.raw`^\s*(${WORD})\s*(?:(==|!=)\s*(${WORD})|\s(in|notin)\s*\(([^)]*)\))?\s*(?:,|$)`,
)
const plain = (word: string): string => word.replace(/\\(.)/g, '$1')

/** Throws E_INVALID. */
export const selectorOf = (text: string): Matches => {
  assertAtMost('the label selector', text.length, 'characters', SELECTOR_LENGTH_MAX)
  const parts: Matches[] = []
  for (let rest = text; rest.trim() !== ''; ) {
    const found = PART.exec(rest)
    if (found === null)
      throw invalid(`"${text}" is no label selector: write tier==web, tier!=web, tier in (web, api) or tier`)
    const [whole, label = '', sign, value = '', set, list = ''] = found
    const name = plain(label)
    const values = (set === undefined ? [value] : list.split(',').map(each => each.trim())).map(plain)
    const isIn: Matches = labels => labels[name] !== undefined && values.includes(labels[name])
    if (sign === undefined && set === undefined) parts.push(labels => labels[name] !== undefined)
    else if (sign === '==' || set === 'in') parts.push(isIn)
    else parts.push(labels => labels[name] !== undefined && !isIn(labels))
    rest = rest.slice(whole.length)
  }
  return labels => parts.every(matches => matches(labels))
}
