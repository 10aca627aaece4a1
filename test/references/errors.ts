/** The reference of error codes and exit codes, from the same tables as `tutti explain CODE`. */
import { errorCodes, meaningOf } from '../../cli/output/codes.ts'
import { ERRORS, type ErrorCode } from '../../node/diagnostics/errors.ts'
import { code, page, plain, table } from './markdown.ts'

/** The type requires a row for the exit code of each error. */
const EXIT_CODES: Readonly<Record<(typeof ERRORS)[ErrorCode]['exit'] | 0, string>> = {
  0: 'success',
  1: 'any other failure; also `tutti diff` with differences, and `tutti doctor` with a failed check',
  2: 'invalid usage or input',
  3: 'not found',
  4: 'conflict',
  5: 'authentication or authorisation failed',
  6: 'the node is unreachable or busy, or the cluster has no quorum',
  7: 'no node can run the pod',
  8: 'an update, a batch or a chaos run failed',
  124: 'timeout',
}

export const buildErrorsPage = (): string => {
  const errors = errorCodes().toSorted()
  const exitRows = Object.entries(EXIT_CODES).map(([exit, meaning]) => [exit, meaning])
  const errorRows = errors.map(name => {
    const { means, try: hint } = meaningOf(name)
    return [
      code(name),
      plain(means),
      plain(hint ?? ''),
      String(ERRORS[name].status),
      String(ERRORS[name].exit),
    ]
  })
  return page([
    '# Error codes and exit codes',
    'Every error has a code. Codes never change, but messages may, so scripts should match the code. `tutti explain CODE` shows its meaning.\n' +
      '[Troubleshooting](../operations/troubleshooting.md) starts from symptoms instead.',
    '## Exit codes',
    table(
      ['exit code', 'meaning'],
      [...exitRows, ['129, 130, 143', 'interrupted by SIGHUP, SIGINT (Ctrl-C) or SIGTERM']],
    ),
    'Commands that wait for a process in a container, such as `exec`, `attach` and `run --rm`, exit with the exit code of that process.',
    '## Error codes',
    'The HTTP status is that of the [native API](api.md#errors).',
    table(['code', 'meaning', 'what to try', 'HTTP status', 'exit code'], errorRows),
  ])
}
