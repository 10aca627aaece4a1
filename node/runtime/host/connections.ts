/** What the kernel shows of the network of a pod on this machine (proc_net(5)): its connections, and the bytes that it has moved. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { isLoopback } from '../../../scheduler/index.ts'

const ESTABLISHED = '01'
const LISTENING = '0A'
/** 127.0.0.0/8, ::1 and ::ffff:127.0.0.0/104 as this kernel prints them: each 4 bytes as a number, here of a little-endian machine. */
const LOOPBACK = /^(?:[0-9A-F]{6}7F|0{24}01000000|0{16}FFFF0000[0-9A-F]{6}7F)$/

type Row = {
  readonly localPort: number
  readonly remote: string
  readonly state: string
}

/** Of /proc/net/tcp or tcp6. */
const rowsOf = (table: string): readonly Row[] =>
  table
    .split('\n')
    .slice(1)
    .flatMap(line => {
      const [, local = '', remote = '', state = ''] = line.trim().split(/\s+/)
      if (state !== ESTABLISHED && state !== LISTENING) return []
      return [
        {
          localPort: Number.parseInt(local.split(':')[1] ?? '', 16),
          remote: remote.split(':')[0] ?? '',
          state,
        },
      ]
    })

/** Of the server's ends. `ports`: of a pod in the host's own network. Null: all that something listens on there. */
const servedPorts = (rows: readonly Row[], ports: readonly number[] | null): ReadonlySet<number> =>
  new Set(ports ?? rows.filter(({ state }) => state === LISTENING).map(({ localPort }) => localPort))

/** In its own network, what a pod says to itself doesn't count. */
export const countIn = (tables: readonly string[], ports: readonly number[] | null): number => {
  const rows = tables.flatMap(rowsOf)
  const served = servedPorts(rows, ports)
  return rows.filter(
    ({ state, localPort, remote }) =>
      state === ESTABLISHED && served.has(localPort) && (ports !== null || !LOOPBACK.test(remote)),
  ).length
}

/**
 * Those that wait for an answer or get one, of what `ss -tinH` prints. Clients keep connections for minutes after an answer: then the server
 * has sent last.
 */
export const countServing = (
  output: string,
  tables: readonly string[],
  ports: readonly number[] | null,
): number => {
  const served = servedPorts(tables.flatMap(rowsOf), ports)
  return output.split(/\n(?=\S)/).filter(text => {
    const [received = '', sent = '', local = '', remote = ''] = text.trim().split(/\s+/)
    if (!served.has(Number(local.split(':').at(-1)))) return false
    if (ports === null && isLoopback(remote.replace(/:\d+$/, ''))) return false
    // Left out when it is 0.
    const of = (name: string): number => Number(new RegExp(`\\b${name}:(\\d+)`).exec(text)?.[1] ?? 0)
    const isAsked = of('lastrcv') < of('lastsnd') || (of('bytes_received') > 0 && of('bytes_sent') === 0)
    return isAsked || received !== '0' || sent !== '0'
  }).length
}

const SS = ['ss', '-tinH', 'state', 'established']
const SS_DEADLINE_MS = 2_000
const PATH = `${process.env.PATH ?? ''}:/usr/sbin:/sbin:/usr/bin:/bin`

/** Null: this machine has no such program, or does not let the node use it. */
const askSs = (pid: number | 'self'): Promise<string | null> =>
  new Promise(resolve => {
    const [program = '', ...args] = pid === 'self' ? SS : ['nsenter', `--net=/proc/${pid}/ns/net`, ...SS]
    const options = { timeout: SS_DEADLINE_MS, env: { PATH, LC_ALL: 'C' } }
    execFile(program, args, options, (error, stdout) => resolve(error === null ? stdout : null))
  })

/**
 * How many connections are served in the network of that process; without `ss`, how many are open. Null: there is no such process any
 * more.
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
  const output = count === 0 ? null : await askSs(pid)
  return output === null ? count : countServing(output, found, ports)
}

export type Transferred = {
  readonly receivedBytes: number
  readonly sentBytes: number
  /** Since the start of the network. Null: this kernel does not tell. */
  readonly acceptedConnections: number | null
}

const SENT_COLUMN = 8

/** Through all interfaces but loopback. Null: there is no such process any more. */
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

/** Of a row with names and a row with values. */
const acceptedIn = (snmp: string): number | null => {
  const [names = [], values = []] = [...snmp.matchAll(/^Tcp: (.*)$/gm)].map(([, row = '']) => row.split(' '))
  const value = values[names.indexOf('PassiveOpens')]
  return value === undefined ? null : Number(value)
}
