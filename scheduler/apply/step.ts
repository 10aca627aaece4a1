/**
 * The context that each command handler receives, and the constructors of rejections. A handler either changes rows, or
 * returns a rejection and changes nothing.
 */
import type { Refusal, RefusalCode } from '../state/commands.ts'
import type { State } from '../state/state.ts'
import type { Problem } from '../validate/report.ts'
import { storedMessage } from './legacy-messages.ts'

export type ApplyContext = {
  readonly index: number
  readonly atMs: number
  /** The sender's identity. Absent for the cluster's own commands, and in old logs. */
  readonly by?: string
}

export const refuse = (code: RefusalCode, message: string, facts: Refusal['facts'] = {}): Refusal => ({
  code,
  message,
  facts,
})

/** The rejection for a validation error. */
export const refuseInvalid = (state: State, { path, message }: Problem): Refusal =>
  refuse('E_INVALID', `${path}: ${storedMessage(state, message)}`, { path })
