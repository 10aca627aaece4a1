/** Parses the INI syntax of unit files. Pure. */
import { invalid } from '../../../../diagnostics/errors.ts'
import type { UnitOption } from './document.ts'
import { assertAtMost, UNIT_LIMITS } from './limits.ts'

const isComment = (line: string): boolean => line.startsWith('#') || line.startsWith(';')

/** A line continues if it ends in an odd number of backslashes. A pair is one escaped backslash. */
const isContinued = (line: string): boolean => {
  let count = 0
  while (line[line.length - 1 - count] === '\\') count++
  return count % 2 === 1
}

/** Throws E_INVALID with the line number. */
export const readUnitFile = (text: string): readonly UnitOption[] => {
  assertAtMost(text.length, UNIT_LIMITS.characters, 'characters')
  const options: UnitOption[] = []
  let section: string | null = null
  const lines = text.replace(/^\uFEFF/, '').split(/\r\n|\n|\r/)
  for (let at = 0; at < lines.length; at++) {
    const first = at
    let last = lines[at]!.trim()
    if (last === '' || isComment(last)) continue
    const parts: string[] = []
    // Comments between continuation lines are skipped.
    while (isContinued(last) && at + 1 < lines.length) {
      const next = lines[++at]!.trim()
      if (isComment(next)) continue
      parts.push(last.slice(0, -1).trimEnd())
      last = next
    }
    const line = [...parts, last].filter(Boolean).join(' ')
    const [, name] = /^\[([^\]]+)\]$/.exec(line) ?? []
    if (name !== undefined) {
      section = name
      continue
    }
    const sign = line.indexOf('=')
    if (sign < 1 || section === null)
      throw invalid(`line ${first + 1} must be a section such as [Service], or NAME=VALUE below one: ${line}`)
    options.push({ section, name: line.slice(0, sign).trimEnd(), value: line.slice(sign + 1).trimStart() })
  }
  return options
}
