/** What the function of each command gets, and its two results: changed rows, or a refusal without any change. */
import type { Refusal, RefusalCode } from '../state/commands.ts'

export type ApplyContext = {
  readonly index: number
  readonly atMs: number
  /** Who sent the command. Absent: the cluster itself, or an old log. */
  readonly by?: string
}

export const refuse = (code: RefusalCode, message: string, facts: Refusal['facts'] = {}): Refusal => ({
  code,
  message,
  facts,
})
