/** Runs the command and hooks of a unit as a node does: in their own working directory and process group. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'
import { acceptDocument } from '../../../../node/api/manifests/shared-workload.ts'
import { toDocument } from '../../../../node/dialects/fleet/units/syntax/document.ts'
import { readUnitFile } from '../../../../node/dialects/fleet/units/syntax/file.ts'
import { UNITS } from '../../../../node/dialects/fleet/units/translation.ts'
import type { ContainerSpec } from '../../../../scheduler/index.ts'

const DEADLINE_MS = 60_000
const POLL_MS = 20

export const acceptUnit = (text: string, name = 'sweep@a-b.service') =>
  acceptDocument(UNITS, null, toDocument(name, 'launched', readUnitFile(`[Service]\n${text}`)))

const cleanups: (() => void)[] = []
export const cleanUp = (): void => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup()
}

export const newFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'unit-'))
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** Starts a unit. `edit` transforms each argument of the command. */
export const startUnit = (text: string, edit = (word: string): string => word) => {
  const { spec } = acceptUnit(text).change
  const { command, env: own, workingDir, hooks = {}, stopSignal = 'SIGTERM' } = spec.pod.containers[0]!
  const work = join(newFolder(), 'work')
  mkdirSync(work)
  const options = {
    cwd: workingDir ?? work,
    env: { PATH: process.env.PATH, TUTTI_NODE: 'ash.example', ...own },
  }
  const [program, ...args] = command.map(edit)
  const child = spawn(program!, args, { ...options, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const signal = (name: string): void => {
    try {
      process.kill(-child.pid!, name)
    } catch {
      // All processes of the group have already exited.
    }
  }
  const exit = once(child, 'exit').then(() => signal('SIGKILL'))
  cleanups.push(() => child.exitCode === null && child.signalCode === null && signal('SIGKILL'))
  const streams = { output: '', errors: '' }
  child.stdout.on('data', chunk => (streams.output += chunk))
  child.stderr.on('data', chunk => (streams.errors += chunk))
  const ended = Promise.all([exit, once(child, 'close')]).then(() => ({ code: child.exitCode, ...streams }))
  const runHook = async (hook: NonNullable<ContainerSpec['hooks']>['preStop']): Promise<void> => {
    if (hook !== undefined && 'command' in hook)
      await promisify(execFile)(hook.command[0]!, hook.command.slice(1), { ...options, timeout: DEADLINE_MS })
  }
  return {
    spec,
    ended,
    isRunning: (): boolean => child.exitCode === null && child.signalCode === null,
    /** Waits until the unit has started and has printed `text`. */
    async started(text = ''): Promise<void> {
      await runHook(hooks.postStart)
      for (const endMs = Date.now() + DEADLINE_MS; !streams.output.includes(text); await setTimeout(POLL_MS))
        if (Date.now() > endMs) throw new Error(`no "${text}" in ${JSON.stringify(streams)}`)
    },
    async stop() {
      await runHook(hooks.preStop)
      signal(stopSignal)
      return ended
    },
  }
}

export const runUnit = (...args: Parameters<typeof startUnit>) => startUnit(...args).ended
