/** Formats the status messages that say how a container exited and when it is retried. Pure. */
import type { WaitReason } from '../../../scheduler/index.ts'
import type { Failure } from '../../diagnostics/errors.ts'

/** The conventional meanings of exit codes in shells and init systems. */
const EXIT_MEANINGS: Readonly<Record<number, string>> = {
  126: 'the command could not be executed',
  127: 'the command was not found',
  137: 'killed',
  143: 'terminated by SIGTERM',
}

export const formatExit = (exitCode: number | null, outOfMemory: boolean): string => {
  if (outOfMemory) return `exited with code ${exitCode ?? 137}: out of memory`
  if (exitCode === null) return 'exited with an unknown code'
  const meaning = EXIT_MEANINGS[exitCode]
  return `exited with code ${exitCode}${meaning === undefined ? '' : `: ${meaning}`}`
}

/** Formats why a start failed. */
export const formatError = ({ message, why }: Pick<Failure, 'message' | 'why'>): string =>
  why === undefined ? message : `${message.replace(/\.$/, '')}: ${why}`

/** Classifies a failed start as a structured waiting reason. Returns undefined if the container is not at fault. */
export const waitReasonOf = (
  failure: Pick<Failure, 'code' | 'facts' | 'message' | 'why'>,
): WaitReason | undefined => {
  const { code, facts } = failure
  const text = formatError(failure)
  if (code === 'E_RUNTIME_UNAVAILABLE' || code === 'E_PORT_IN_USE') return undefined
  if (code === 'E_COMMAND_INVALID') return { type: 'command', text }
  if (code !== 'E_IMAGE_MISSING') return { type: 'creation', text }
  const type = facts.isNameInvalid ? 'image-name' : facts.isNeverPulled ? 'image-never' : 'image'
  return { type, text }
}

/**
 * Describes a retained container that the engine created but could not start. The container stays, and its pod
 * terminates. Returns null for other failures.
 */
export const refusedRunOf = ({ facts, why }: Pick<Failure, 'facts' | 'why'>) =>
  typeof facts.container === 'string' && typeof facts.exitCode === 'number'
    ? { runtimeId: facts.container, exitCode: facts.exitCode, message: why ?? null }
    : null

/** The status message of a restarted container, displayed until the new run is stable. */
export const lastRunText = (why: string): string => `last run: ${why}`

export const formatRetry = (why: string, delayMs: number): string =>
  `${why}; retrying after ${durationText(delayMs)}`

export const durationText = (ms: number): string =>
  ms < 1_000 ? `${ms} ms` : `${Math.round(ms / 100) / 10} s`
