/**
 * Which processes of this machine belong to a container, and how all of them end. They are found by their session, by a
 * mark in their environment and by who started them, so a restarted node program finds them too. Some lose their environment:
 * servers write their title over it. Of those the working folder tells.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { Clock } from '../../async/clock.ts'
import { shareQueries } from '../single-flight.ts'
import { isAlive, type ProcessIdentity, parseStat } from './identity.ts'

export type ProcessRow = ProcessIdentity & {
  readonly state: string
  readonly parent: number
  readonly group: number
  readonly session: number
  /** The value of MARK in its environment, or null. */
  readonly mark: string | null
  /** Its working folder when its environment is lost, else null. */
  readonly folder: string | null
}

/** Whose processes are meant. `leader` is null when it is not known or never came to life. */
export type Lineage = {
  readonly leader: ProcessIdentity | null
  readonly mark: string
  /** Its commands begin to work below this one. */
  readonly folder: string
  /** The command takes connections, and other processes serve them. */
  readonly hasConnections?: true
}

/** Every process of a run inherits it. */
export const MARK = 'TUTTI_RUN'

/** Rows read without a pause: a busy machine has thousands, and the event loop must not wait for all. */
const SLICE_ROWS = 32
const POLL_INTERVAL_MS = 25
/** Stopped by a signal, or by a debugger. */
const STOPPED_STATES = ['T', 't']

/**
 * Parses a line of /proc/PID/stat, and what stands in /proc/PID/environ. Every run has a PATH, and so has every person's
 * shell: without one, `readFolder` is asked.
 */
export const parseRow = (
  stat: string,
  environment: string,
  readFolder: () => string | null,
): ProcessRow | null => {
  const identity = parseStat(stat)
  if (identity === null) return null
  const [, parent, group, session] = stat
    .slice(stat.lastIndexOf(')') + 1)
    .trim()
    .split(/\s+/)
  const pair = environment.split('\0').find(text => text.startsWith(`${MARK}=`))
  return {
    ...identity,
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    mark: pair === undefined ? null : pair.slice(MARK.length + 1),
    folder: pair !== undefined || /(?:^|\0)PATH=/.test(environment) ? null : readFolder(),
  }
}

const read = (pid: string, name: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1')
  } catch {
    // It has ended, or belongs to another user.
    return ''
  }
}

const workingFolder = (pid: string): string | null => {
  try {
    return readlinkSync(`/proc/${pid}/cwd`)
  } catch {
    return null
  }
}

const readRows = async (): Promise<readonly ProcessRow[]> => {
  const rows: ProcessRow[] = []
  const pids = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  for (const [position, pid] of pids.entries()) {
    if (position % SLICE_ROWS === SLICE_ROWS - 1) await new Promise(done => setImmediate(done))
    const row = parseRow(read(pid, 'stat'), read(pid, 'environ'), () => workingFolder(pid))
    if (row !== null) rows.push(row)
  }
  return rows
}

/**
 * The living members. A session counts as a whole when a member leads it, or nobody does any more. One that a stranger
 * leads does not: a person may have a shell with the container's environment in his terminal. `known`: members of before,
 * some of which only a parent told that has ended since.
 */
export const membersOf = (
  rows: readonly ProcessRow[],
  { leader, mark, folder }: Lineage,
  known: readonly ProcessIdentity[] = [],
): readonly ProcessRow[] => {
  const knownTicks = new Map(known.map(({ pid, startTicks }) => [pid, startTicks]))
  const isMarked = (row: ProcessRow): boolean =>
    row.mark === mark ||
    row.folder?.startsWith(`${folder}/`) === true ||
    knownTicks.get(row.pid) === row.startTicks
  const byPid = new Map(rows.map(row => [row.pid, row]))
  const isReused =
    leader !== null && (byPid.get(leader.pid)?.startTicks ?? leader.startTicks) !== leader.startTicks
  const sessions = new Set(leader === null || isReused ? [] : [leader.pid])
  const members = new Set<number>()
  for (let count = -1; count < members.size; ) {
    count = members.size
    for (const row of rows) {
      const { pid, parent, session } = row
      if (members.has(pid)) continue
      if (!members.has(parent) && !sessions.has(session) && !isMarked(row)) continue
      members.add(pid)
      if (session === pid || !byPid.has(session)) sessions.add(session)
    }
  }
  members.delete(process.pid)
  return rows.filter(row => members.has(row.pid) && row.state !== 'Z' && row.state !== 'X')
}

/** A number where a name may be missing. */
type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT' | number

/** Signals what a scan has found, and says whom that can reach. Whole groups at once, so that no fresh fork is missed. */
const signal = (
  rows: readonly ProcessRow[],
  members: readonly ProcessRow[],
  name: Signal,
): readonly ProcessRow[] => {
  const own = new Set(members)
  const strangers = new Set(rows.filter(row => !own.has(row) && row.state !== 'Z').map(({ group }) => group))
  const reached = members.filter(member => isAlive(member) && send(member.pid, 0))
  for (const group of new Set(reached.map(member => member.group)))
    if (!strangers.has(group) && group > 1) send(-group, name)
  for (const { pid, group } of reached) if (strangers.has(group) || group <= 1) send(pid, name)
  return reached
}

/** False when it has ended, or this user may not signal it. */
const send = (pid: number, name: Signal): boolean => {
  try {
    return process.kill(pid, name)
  } catch {
    return false
  }
}

export type Families = {
  // These two remember whom they found for a `lineage`, the very same object.
  /** Asks all of them to end, or the command only if it `hasConnections`, and waits. False when some are left after `graceMs`. */
  ask(lineage: Lineage, graceMs: number, signal?: Signal): Promise<boolean>
  /** Ends all of them. False when the kernel still holds one after `withinMs`. */
  kill(lineage: Lineage, withinMs: number): Promise<boolean>
  /**
   * Stops all but the supervisor where they are, until `resume`. One that waits in the kernel after `withinMs` stops as soon as it
   * comes back.
   */
  pause(lineage: Lineage, withinMs: number): Promise<void>
  resume(lineage: Lineage): Promise<void>
  /** Signals the command itself, not what it has started. False when it has ended. */
  signalCommand(lineage: Lineage, signal: number): Promise<boolean>
  /** The living members of each, by one look at all processes. */
  members(lineages: readonly Lineage[]): Promise<readonly (readonly ProcessRow[])[]>
}

export const createFamilies = (clock: Clock): Families => {
  const scanOnce = shareQueries(readRows)
  const scan = () => scanOnce('/proc')
  const pause = () => new Promise<void>(done => void clock.after(POLL_INTERVAL_MS, done))
  const known = new WeakMap<Lineage, readonly ProcessRow[]>()

  /**
   * In rounds: what is left when all that got the signal have ended gets it as well. What one of them starts while it says
   * goodbye is part of that goodbye.
   */
  const end = async (lineage: Lineage, name: Signal, withinMs: number): Promise<boolean> => {
    // Their time begins with the signal. On a busy machine, the search for them may take seconds.
    let untilMs = Number.POSITIVE_INFINITY
    const isOver = () => clock.monotonicMs() >= untilMs
    for (let isFirst = true; ; isFirst = false) {
      const rows = await scan()
      const members = membersOf(rows, lineage, known.get(lineage))
      known.set(lineage, members)
      if (members.length > 0 && isOver() && !isFirst) return false
      const reached = signal(rows, members, name)
      if (reached.length === 0) return true
      if (isFirst) untilMs = clock.monotonicMs() + withinMs
      while (reached.some(isAlive) && !isOver()) await pause()
    }
  }

  /** Nothing else gets the signal, but all have their time. */
  const endCommand = async (lineage: Lineage, name: Signal, withinMs: number): Promise<boolean> => {
    const leader = lineage.leader?.pid
    let untilMs = Number.POSITIVE_INFINITY
    for (let isFirst = true; ; isFirst = false) {
      const members = membersOf(await scan(), lineage, known.get(lineage))
      known.set(lineage, members)
      if (members.length === 0) return true
      if (clock.monotonicMs() >= untilMs) return false
      if (isFirst) {
        untilMs = clock.monotonicMs() + withinMs
        // The supervisor first: it kills what is left when the command ends without a request.
        if (leader !== undefined) send(leader, name)
        for (const { pid, parent } of members) if (parent === leader) send(pid, name)
      }
      while (members.some(isAlive) && clock.monotonicMs() < untilMs) await pause()
    }
  }

  /** Without the supervisor, which is the node's. */
  const commands = async (lineage: Lineage): Promise<readonly ProcessRow[]> =>
    membersOf(await scan(), lineage, known.get(lineage)).filter(({ pid }) => pid !== lineage.leader?.pid)

  return {
    async pause(lineage, withinMs) {
      const untilMs = clock.monotonicMs() + withinMs
      // In rounds: one may have started another before it stopped.
      for (;;) {
        const running = (await commands(lineage)).filter(({ state }) => !STOPPED_STATES.includes(state))
        const reached = running.filter(({ pid }) => send(pid, 'SIGSTOP'))
        if (reached.length === 0 || clock.monotonicMs() >= untilMs) return
        await pause()
      }
    },
    async resume(lineage) {
      for (const { pid } of await commands(lineage)) send(pid, 'SIGCONT')
    },
    async signalCommand(lineage, name) {
      const command = (await commands(lineage)).find(({ parent }) => parent === lineage.leader?.pid)
      return command !== undefined && send(command.pid, name)
    },
    ask: (lineage, graceMs, name = 'SIGTERM') =>
      lineage.hasConnections ? endCommand(lineage, name, graceMs) : end(lineage, name, graceMs),
    kill: (lineage, withinMs) => end(lineage, 'SIGKILL', withinMs),
    async members(lineages) {
      const rows = await scan()
      return lineages.map(lineage => membersOf(rows, lineage, known.get(lineage)))
    },
  }
}
