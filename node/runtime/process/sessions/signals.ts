/** Signals a container's command, or pauses or resumes all its processes. */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure } from '../../../diagnostics/errors.ts'
import type { RuntimeEvent } from '../../runtime.ts'
import type { SessionRequest } from '../../session.ts'
import { notRunning, wrongPause } from '../../sessions/failures.ts'
import { doneScript, type Script } from '../../sessions/scripted-session.ts'
import { findSignal } from '../launch.ts'
import type { Lineage, ProcessTrees } from '../process-tree.ts'
import { type FoundProcess, PAUSED_FILE } from '../record.ts'

const PAUSE_DEADLINE_MS = 1_000

export type SignalDeps = {
  readonly trees: ProcessTrees
  readonly lineage: Lineage
  readonly emit: (event: RuntimeEvent) => void
}

export const signalScript = async (
  { record: { key }, folder, state }: Pick<FoundProcess, 'record' | 'folder' | 'state'>,
  request: Extract<SessionRequest, { readonly type: 'signal' | 'pause' | 'unpause' }>,
  { trees, lineage, emit }: SignalDeps,
): Promise<Script> => {
  if (state.state !== 'running') throw notRunning(key)
  if (request.type === 'signal') {
    const number = findSignal(request.signal)
    if (number === null) throw new Failure('E_INVALID', `Invalid signal: ${request.signal}`)
    if (!(await trees.signalCommand(lineage, number))) throw notRunning(key)
    return doneScript
  }
  const isPaused = request.type === 'pause'
  if (isPaused === (state.isPaused === true)) throw wrongPause(key, isPaused)
  if (isPaused) await pause(folder, trees, lineage)
  else await resume(folder, trees, lineage)
  emit({ type: 'paused', key, isPaused })
  return doneScript
}

/**
 * The marker file is written before the pause and removed after the resume. So a daemon crash in between never leaves a
 * stopped process that is reported as running.
 */
const pause = async (folder: string, trees: ProcessTrees, lineage: Lineage): Promise<void> => {
  await writeFile(join(folder, PAUSED_FILE), 'paused\n')
  await trees.pause(lineage, PAUSE_DEADLINE_MS)
}

export const resume = async (folder: string, trees: ProcessTrees, lineage: Lineage): Promise<void> => {
  await trees.resume(lineage)
  await rm(join(folder, PAUSED_FILE), { force: true })
}
