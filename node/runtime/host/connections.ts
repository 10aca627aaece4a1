/**
 * Reads a local pod's network statistics from the kernel (proc_net(5)): its connections, and the bytes that it has
 * transferred.
 */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { isLoopback } from '../../../scheduler/index.ts'

const ESTABLISHED = '01'
const LISTENING = '0A'
/**
 * Matches 127.0.0.0/8, ::1 and ::ffff:127.0.0.0/104 as /proc prints them on a little-endian machine: in hex, one 32-bit
 * word at a time.
 */
const LOOPBACK = /^(?:[0-9A-F]{6}7F|0{24}01000000|0{16}FFFF0000[0-9A-F]{6}7F)$/

type Row = {
  readonly localPort: number
  readonly remote: string
  readonly state: string
}

/** Parses /proc/net/tcp or tcp6. */
const parseRows = (table: string): readonly Row[] =>
  table
    .split('\n')
    .slice(1)
    .flatMap(line => {
      const [, local = '', remote = '', state = ''] = line.trim().split(/\s+/)
      if (state !== ESTABLISHED && state !== LISTENING) return []
      const localPort = Number.parseInt(local.split(':')[1] ?? '', 16)
      return [{ localPort, remote: remote.split(':')[0] ?? '', state }]
    })

/**
 * The server-side ports. `ports` is given for a pod in the host's network. If it is null, all listening ports of the
 * namespace count.
 */
const servedPorts = (rows: readonly Row[], ports: readonly number[] | null): ReadonlySet<number> =>
  new Set(ports ?? rows.filter(({ state }) => state === LISTENING).map(({ localPort }) => localPort))

/** Counts established inbound connections. In a pod's own network namespace, loopback connections are excluded. */
export const countIn = (tables: readonly string[], ports: readonly number[] | null): number => {
  const rows = tables.flatMap(parseRows)
  const served = servedPorts(rows, ports)
  return rows.filter(
    ({ state, localPort, remote }) =>
      state === ESTABLISHED && served.has(localPort) && (ports !== null || !LOOPBACK.test(remote)),
  ).length
}

/**
 * Counts the connections with a request in flight, from the output of `ss -tinH`. Clients keep idle connections open
 * for minutes. A connection is idle if the server was the last to send and both queues are empty.
 */
export const countServing = (
  output: string,
  tables: readonly string[],
  ports: readonly number[] | null,
): number => {
  const served = servedPorts(tables.flatMap(parseRows), ports)
  return output.split(/\n(?=\S)/).filter(text => {
    const [received = '', sent = '', local = '', remote = ''] = text.trim().split(/\s+/)
    if (!served.has(Number(local.split(':').at(-1)))) return false
    if (ports === null && isLoopback(remote.replace(/:\d+$/, ''))) return false
    // `ss` omits a field whose value is 0.
    const of = (name: string): number => Number(new RegExp(`\\b${name}:(\\d+)`).exec(text)?.[1] ?? 0)
    const hasRequest = of('lastrcv') < of('lastsnd') || (of('bytes_received') > 0 && of('bytes_sent') === 0)
    return hasRequest || received !== '0' || sent !== '0'
  }).length
}

const SS = ['ss', '-tinH', 'state', 'established']
const SS_DEADLINE_MS = 2_000
const PATH = `${process.env.PATH ?? ''}:/usr/sbin:/sbin:/usr/bin:/bin`

/** Returns null if `ss` is missing or the daemon may not run it. */
const runSs = (pid: number | 'self'): Promise<string | null> =>
  new Promise(resolve => {
    const [program = '', ...args] = pid === 'self' ? SS : ['nsenter', `--net=/proc/${pid}/ns/net`, ...SS]
    const options = { timeout: SS_DEADLINE_MS, env: { PATH, LC_ALL: 'C' } }
    execFile(program, args, options, (error, stdout) => resolve(error === null ? stdout : null))
  })

/**
 * Counts the active connections in the process's network namespace, or all established ones if `ss` is unavailable.
 * Returns null if the process is gone.
 */
export const connectionsOf = async (
  pid: number | 'self',
  ports: readonly number[] | null,
): Promise<number | null> => {
  const tables = await Promise.all(
    ['tcp', 'tcp6'].map(name => readFile(`/proc/${pid}/net/${name}`, 'utf8').catch(() => null)),
  )
  const found = tables.filter(table => table !== null)
  if (found.length === 0) return null
  const count = countIn(found, ports)
  const output = count === 0 ? null : await runSs(pid)
  return output === null ? count : countServing(output, found, ports)
}

export type Transferred = {
  readonly receivedBytes: number
  readonly sentBytes: number
  /** Counted since the network namespace was created. Null if the kernel does not report it. */
  readonly acceptedConnections: number | null
}

const SENT_COLUMN = 8

/** Sums the traffic of all interfaces except loopback. Returns null if the process is gone. */
export const transferredBy = async (pid: number): Promise<Transferred | null> => {
  const [table, counters] = await Promise.all(
    ['dev', 'snmp'].map(name => readFile(`/proc/${pid}/net/${name}`, 'utf8').catch(() => null)),
  )
  if (table == null) return null
  const rows = [...table.matchAll(/^\s*([^:\s]+):\s*(.*)$/gm)]
    .filter(([, name]) => name !== 'lo')
    .map(([, , columns = '']) => columns.split(/\s+/).map(Number))
  const sum = (column: number): number => rows.reduce((total, row) => total + (row[column] ?? 0), 0)
  return {
    receivedBytes: sum(0),
    sentBytes: sum(SENT_COLUMN),
    acceptedConnections: acceptedIn(counters ?? ''),
  }
}

/** Parses /proc/net/snmp, which has one row of names and one row of values for TCP. */
const acceptedIn = (snmp: string): number | null => {
  const [names = [], values = []] = [...snmp.matchAll(/^Tcp: (.*)$/gm)].map(([, row = '']) => row.split(' '))
  const value = values[names.indexOf('PassiveOpens')]
  return value === undefined ? null : Number(value)
}
