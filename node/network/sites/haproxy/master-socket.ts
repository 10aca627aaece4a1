/**
 * Reloads HAProxy through its master CLI (management.txt, "Master CLI"). A reload by signal would report no result, and
 * would be lost during another reload.
 */
import { createConnection } from 'node:net'
import type { Clock } from '../../../async/clock.ts'

type MasterStatus = { readonly reloads: number; readonly hasFailed: boolean }

export type Master = {
  readonly socket: string
  readonly clock: Clock
  /** Whether the process has exited, or has been stopped or replaced. */
  isGone(): boolean
}

const POLL_MS = 25
/** Thousands of certificates take seconds to load. */
const DEADLINE_MS = 30_000
/**
 * Matches a line such as `3 master 2 [failed: 1] 0d00h00m05s`. Each successful reload resets the failure count to 0.
 */
const MASTER_LINE = /^\d+ +master +(\d+)(?: \[failed: (\d+)\])?/m

/**
 * Sends a command. Resolves with an empty string if there is no response, for example while the master re-executes
 * itself.
 */
export const sendCommand = ({ socket }: Master, command: string, timeoutMs = DEADLINE_MS): Promise<string> =>
  new Promise(resolve => {
    let response = ''
    const connection = createConnection({ path: socket, timeout: timeoutMs })
    connection.on('data', text => {
      response += text
    })
    connection.on('error', () => undefined)
    connection.on('timeout', () => connection.destroy())
    connection.on('close', () => resolve(response))
    connection.end(`${command}\n`)
  })

/** Polls until the master reports at least `reloadsMin` reloads. Returns null on timeout, or if the process is gone. */
const waitForStatus = async (master: Master, reloadsMin: number): Promise<MasterStatus | null> => {
  const { clock } = master
  const endMs = clock.monotonicMs() + DEADLINE_MS
  while (!master.isGone() && clock.monotonicMs() < endMs) {
    const [, reloads, failed = '0'] = MASTER_LINE.exec(await sendCommand(master, 'show proc')) ?? []
    if (Number(reloads) >= reloadsMin) return { reloads: Number(reloads), hasFailed: failed !== '0' }
    await new Promise<void>(resolve => void clock.after(POLL_MS, resolve))
  }
  return null
}

/** The master responds only after it has loaded its configuration. */
export const hasLoaded = async (master: Master): Promise<boolean> => (await waitForStatus(master, 0)) !== null

/** Reloads HAProxy, and returns whether the new configuration is in effect. */
export const reload = async (master: Master): Promise<boolean> => {
  const before = await waitForStatus(master, 0)
  // Since HAProxy 2.7, the command responds with its result.
  if (before === null || (await sendCommand(master, 'reload')).startsWith('Success=0')) return false
  return (await waitForStatus(master, before.reloads + 1))?.hasFailed === false
}
