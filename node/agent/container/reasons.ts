/** The sentences that tell people how a container ended and when it is tried again. Pure. */
import type { Trouble } from '../../../scheduler/index.ts'
import type { Failure } from '../../diagnostics/errors.ts'

/** What shells and inits have agreed to mean. */
const EXIT_MEANINGS: Readonly<Record<number, string>> = {
  126: 'the command could not be executed',
  127: 'the command was not found',
  137: 'killed',
  143: 'ended by a request to stop',
}

export const exitText = (exitCode: number | null, outOfMemory: boolean): string => {
  if (outOfMemory) return `exited with code ${exitCode ?? 137}: out of memory`
  if (exitCode === null) return 'ended, its exit code is not known'
  const meaning = EXIT_MEANINGS[exitCode]
  return `exited with code ${exitCode}${meaning === undefined ? '' : `: ${meaning}`}`
}

/** Why there was no run. */
export const refusalText = ({ message, why }: Pick<Failure, 'message' | 'why'>): string =>
  why === undefined ? message : `${message.replace(/\.$/, '')}: ${why}`

/** Undefined: it is not the container's. */
export const troubleOf = (
  failure: Pick<Failure, 'code' | 'facts' | 'message' | 'why'>,
): Trouble | undefined => {
  const { code, facts } = failure
  const text = refusalText(failure)
  if (code === 'E_RUNTIME_UNAVAILABLE' || code === 'E_PORT_IN_USE') return undefined
  if (code === 'E_COMMAND_INVALID') return { type: 'command', text }
  if (code !== 'E_IMAGE_MISSING') return { type: 'creation', text }
  const type = facts.isNameInvalid ? 'image-name' : facts.isNeverPulled ? 'image-never' : 'image'
  return { type, text }
}

/** A kept container that the engine would not start: it stays, and its pod has ended. Null: there is none. */
export const refusedRunOf = ({ facts, why }: Pick<Failure, 'facts' | 'why'>) =>
  typeof facts.container === 'string' && typeof facts.exitCode === 'number'
    ? { runtimeId: facts.container, exitCode: facts.exitCode, words: why ?? null }
    : null

/** What is said of a pod that runs again, until that has gone well for a while. */
export const lastRunText = (why: string): string => `last run: ${why}`

export const retryText = (why: string, delayMs: number): string =>
  `${why}; tried again after ${durationText(delayMs)}`

export const durationText = (ms: number): string =>
  ms < 1_000 ? `${ms} ms` : `${Math.round(ms / 100) / 10} s`
