/**
 * Identifies the process at the other end of a loopback connection by an environment variable, which other users of the
 * machine cannot read. This is for programs that send no credentials: they get the secret in their environment, and the
 * node looks it up in /proc.
 */
import { readdir, readFile, readlink } from 'node:fs/promises'
import type { Socket } from 'node:net'

type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>

/** The number of processes that are read from /proc concurrently. */
const BATCH = 32

/**
 * Formats an endpoint as /proc/net/tcp and tcp6 do on a little-endian machine: `0100007F:1E14`. Null if the address is
 * not IPv4.
 */
export const formatEndpoint = (address: string, port: number): readonly [v4: string, v6: string] | null => {
  const bytes = address.replace(/^::ffff:/, '').split('.')
  if (bytes.length !== 4) return null
  const word = bytes
    .toReversed()
    .map(byte => Number(byte).toString(16).padStart(2, '0'))
    .join('')
  const text = `${word}:${port.toString(16).padStart(4, '0')}`.toUpperCase()
  return [text, `0000000000000000FFFF0000${text}`]
}

/** Finds the inode of the peer's socket in the contents of /proc/net/tcp or tcp6. Null if it is not listed. */
export const findPeerInode = (
  table: string,
  { localAddress = '', localPort = 0, remoteAddress = '', remotePort = 0 }: Connection,
): string | null => {
  const theirs = formatEndpoint(remoteAddress, remotePort)
  const ours = formatEndpoint(localAddress, localPort)
  if (theirs === null || ours === null) return null
  for (const line of table.split('\n')) {
    const [, local = '', remote = '', , , , , , , inode = '0'] = line.trim().split(/\s+/)
    if (theirs.includes(local) && ours.includes(remote) && inode !== '0') return inode
  }
  return null
}

type Process = {
  readonly pid: string
  readonly parent: string
  /** The variable's value. Null if the environment is unreadable or lacks the variable. */
  readonly value: string | null
}

const read = (path: string): Promise<string> => readFile(path, 'latin1').catch(() => '')

const readRow = async (pid: string, variable: string): Promise<Process> => {
  const [environment, stat] = await Promise.all([read(`/proc/${pid}/environ`), read(`/proc/${pid}/stat`)])
  const pair = environment.split('\0').find(text => text.startsWith(`${variable}=`))
  const [, parent = ''] = stat
    .slice(stat.lastIndexOf(')') + 1)
    .trim()
    .split(/\s+/)
  return { pid, parent, value: pair === undefined ? null : pair.slice(variable.length + 1) }
}

const hasSocket = async (pid: string, inode: string): Promise<boolean> => {
  const folder = `/proc/${pid}/fd`
  const links = await readdir(folder).catch(() => [])
  const targets = await Promise.all(links.map(link => readlink(`${folder}/${link}`).catch(() => '')))
  return targets.includes(`socket:[${inode}]`)
}

/** Falls back to the nearest ancestor that has the variable, because a process may overwrite its environment. */
const inherited = (rows: ReadonlyMap<string, Process>, row: Process): string | null => {
  const seen = new Set<Process>()
  for (
    let each: Process | undefined = row;
    each !== undefined && !seen.has(each);
    each = rows.get(each.parent)
  ) {
    if (each.value !== null) return each.value
    seen.add(each)
  }
  return null
}

/**
 * Returns the variable's value in the process that opened the connection. Null if that process lacks it or is on
 * another machine.
 */
export const readPeerVariable = async (connection: Connection, variable: string): Promise<string | null> => {
  const tables = await Promise.all(['tcp', 'tcp6'].map(name => read(`/proc/net/${name}`)))
  const inode = tables.map(table => findPeerInode(table, connection)).find(each => each !== null)
  if (inode === undefined) return null
  const pids = (await readdir('/proc').catch(() => [])).filter(name => /^\d+$/.test(name))
  const rows = new Map<string, Process>()
  for (let at = 0; at < pids.length; at += BATCH)
    for (const row of await Promise.all(pids.slice(at, at + BATCH).map(pid => readRow(pid, variable))))
      rows.set(row.pid, row)
  for (const row of rows.values()) {
    const value = inherited(rows, row)
    if (value !== null && (await hasSocket(row.pid, inode))) return value
  }
  return null
}
