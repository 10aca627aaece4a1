/** Formats an error for the terminal: what happened, why, what to try, and the error code. */
import { ERRORS, type Failure } from '../../node/diagnostics/errors.ts'
import { asTyped } from '../own-name.ts'
import { meaningOf } from './codes.ts'
import { escapeText } from './escape.ts'
import type { Style } from './style.ts'

const indented = (text: string): string => escapeText(text).replaceAll('\n', '\n        ')

/**
 * Returns up to four lines, ending with a newline. A failure without a hint gets the default hint of its code. `name`
 * is how the user invokes the CLI.
 */
export const errorText = (failure: Failure, style: Style, name = 'tutti'): string => {
  const { code } = failure
  const advice = failure.hint ?? meaningOf(code).try
  const lines = [
    `${style.paint('bad', 'error:')} ${indented(failure.message)}`,
    ...(failure.why === undefined ? [] : [`   ${style.paint('dim', 'why:')} ${indented(failure.why)}`]),
    ...(advice === null ? [] : [`   ${style.paint('dim', 'try:')} ${indented(asTyped(advice, name))}`]),
    `  ${style.paint('dim', 'code:')} ${code}   (${name} explain ${code})`,
  ]
  return `${lines.join('\n')}\n`
}

export const exitCodeOf = (failure: Failure): number => ERRORS[failure.code].exit
