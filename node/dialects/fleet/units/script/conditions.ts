/**
 * Generates shell tests for the `Condition…` and `Assert…` directives about paths (systemd.unit(5)). A failed condition
 * skips the unit, and a failed assertion fails it. Pure.
 */
import { invalid } from '../../../../diagnostics/errors.ts'
import type { Section } from '../syntax/section.ts'
import { quote, quoteGlob } from './shell.ts'

/** Shell tests for the path in `$1`. */
const TESTS: Readonly<Record<string, string>> = {
  PathExists: '[ -e "$1" ]',
  PathExistsGlob: '[ -e "$1" ]',
  PathIsDirectory: '[ -d "$1" ]',
  PathIsSymbolicLink: '[ -L "$1" ]',
  PathIsMountPoint: 'command -p mountpoint -q "$1"',
  DirectoryNotEmpty: '[ -d "$1" ] && [ -n "$(command -p ls -A "$1")" ]',
  FileNotEmpty: '[ -f "$1" ] && [ -s "$1" ]',
  FileIsExecutable: '[ -f "$1" ] && [ -x "$1" ]',
}
const EXIT_CODES = { Condition: 0, Assert: 1 } as const

export const PATH_CONDITIONS: readonly string[] = Object.keys(EXIT_CODES).flatMap(kind =>
  Object.keys(TESTS).map(name => kind + name),
)

/** All regular conditions must hold, and at least one of the triggering conditions (prefix `|`). Throws E_INVALID. */
export const formatConditions = (unit: Section): readonly string[] =>
  Object.entries(EXIT_CODES).flatMap(([kind, exitCode]) => {
    const tests = Object.entries(TESTS).flatMap(([name, test]) =>
      unit.list(kind + name).map(value => {
        const text = `${kind}${name}=${value}`
        const [, any, not, path] = /^(?:(\|)\s*)?(?:(!)\s*)?(\/.*)$/s.exec(value) ?? []
        if (path === undefined) throw invalid(`${text} must name an absolute path`)
        const word = name === 'PathExistsGlob' ? quoteGlob(path) : quote(path)
        return { text, isAny: any !== undefined, line: `${not ? '! ' : ''}(set -- ${word}; ${test})` }
      }),
    )
    const groups = [
      ...tests.filter(({ isAny }) => !isAny).map(test => [test]),
      tests.filter(({ isAny }) => isAny),
    ]
    return groups
      .filter(group => group.length > 0)
      .map(group => {
        const message = quote(`${group.map(({ text }) => text).join(', ')} is not met`)
        return `${group.map(({ line }) => line).join(' || ')} || { printf '%s\\n' ${message} >&2; exit ${exitCode}; }`
      })
  })
