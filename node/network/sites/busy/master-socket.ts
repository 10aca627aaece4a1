/** Reloads HAProxy by its master CLI (management.txt, "Master CLI"). A signal has no result, and is lost while another reload is under way. */
import { createConnection } from 'node:net'
import type { Clock } from '../../../async/clock.ts'

type MasterStatus = { readonly reloads: number; readonly hasFailed: boolean }

export type Master = {
  readonly socket: string
  readonly clock: Clock
  /** The process has ended, or is no longer wanted. */
  isGone(): boolean
}

const POLL_MS = 25
/** Thousands of certificates take seconds to load. */
const DEADLINE_MS = 30_000
/** `3 master 2 [failed: 1] 0d00h00m05s`. The count of failures returns to 0 with each success. */
const MASTER_LINE = /^\d+ +master +(\d+)(?: \[failed: (\d+)\])?/m

/** Empty: no answer, as while the master replaces itself. */
const ask = ({ socket }: Master, command: string): Promise<string> =>
  new Promise(resolve => {
    let answer = ''
    const connection = createConnection({ path: socket, timeout: DEADLINE_MS })
    connection.on('data', text => {
      answer += text
    })
    connection.on('error', () => undefined)
    connection.on('timeout', () => connection.destroy())
    connection.on('close', () => resolve(answer))
    connection.end(`${command}\n`)
  })

/** Null: the master did not answer with so many reloads in time. */
const waitForStatus = async (master: Master, reloadsMin: number): Promise<MasterStatus | null> => {
  const { clock } = master
  const endMs = clock.monotonicMs() + DEADLINE_MS
  while (!master.isGone() && clock.monotonicMs() < endMs) {
    const [, reloads, failed = '0'] = MASTER_LINE.exec(await ask(master, 'show proc')) ?? []
    if (Number(reloads) >= reloadsMin) return { reloads: Number(reloads), hasFailed: failed !== '0' }
    await new Promise<void>(resolve => void clock.after(POLL_MS, resolve))
  }
  return null
}

/** The master answers once it has read its files. */
export const hasLoaded = async (master: Master): Promise<boolean> => (await waitForStatus(master, 0)) !== null

/** Whether the new configuration is in effect. */
export const reload = async (master: Master): Promise<boolean> => {
  const before = await waitForStatus(master, 0)
  // From version 2.7 on, the command answers with its result.
  if (before === null || (await ask(master, 'reload')).startsWith('Success=0')) return false
  return (await waitForStatus(master, before.reloads + 1))?.hasFailed === false
}
