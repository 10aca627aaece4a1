/**
 * Identifies the process at the other end of a loopback connection by a variable of its environment, which other users of the machine cannot
 * read. For programs that send no credentials: the secret reaches them as a variable, and the node looks it up itself.
 */
import { readdir, readFile, readlink } from 'node:fs/promises'
import type { Socket } from 'node:net'

type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>

/** Rows of /proc that are read at a time. */
const BATCH = 32

/** As /proc/net/tcp and tcp6 write it on a little-endian machine: `0100007F:1E14`. Null: no IPv4 address. */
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

/** The inode of the other end's socket, in the text of /proc/net/tcp or tcp6. Null: it is not there. */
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

type Row = {
  readonly pid: string
  readonly parent: string
  /** Null: its environment cannot be read, or lacks the variable. */
  readonly value: string | null
}

const textOf = (path: string): Promise<string> => readFile(path, 'latin1').catch(() => '')

const rowOf = async (pid: string, variable: string): Promise<Row> => {
  const [environment, stat] = await Promise.all([textOf(`/proc/${pid}/environ`), textOf(`/proc/${pid}/stat`)])
  const pair = environment.split('\0').find(text => text.startsWith(`${variable}=`))
  const [, parent = ''] = stat
    .slice(stat.lastIndexOf(')') + 1)
    .trim()
    .split(/\s+/)
  return { pid, parent, value: pair === undefined ? null : pair.slice(variable.length + 1) }
}

const holds = async (pid: string, inode: string): Promise<boolean> => {
  const folder = `/proc/${pid}/fd`
  const links = await readdir(folder).catch(() => [])
  const targets = await Promise.all(links.map(link => readlink(`${folder}/${link}`).catch(() => '')))
  return targets.includes(`socket:[${inode}]`)
}

/** Programs may overwrite their environment. Then that of the process that started them counts. */
const inherited = (rows: ReadonlyMap<string, Row>, row: Row): string | null => {
  const seen = new Set<Row>()
  for (let each: Row | undefined = row; each !== undefined && !seen.has(each); each = rows.get(each.parent)) {
    if (each.value !== null) return each.value
    seen.add(each)
  }
  return null
}

/** The value of the variable in the process that has opened the connection. Null: it has none, or is not of this machine. */
export const readPeerVariable = async (connection: Connection, variable: string): Promise<string | null> => {
  const tables = await Promise.all(['tcp', 'tcp6'].map(name => textOf(`/proc/net/${name}`)))
  const inode = tables.map(table => findPeerInode(table, connection)).find(each => each !== null)
  if (inode === undefined) return null
  const pids = (await readdir('/proc').catch(() => [])).filter(name => /^\d+$/.test(name))
  const rows = new Map<string, Row>()
  for (let at = 0; at < pids.length; at += BATCH)
    for (const row of await Promise.all(pids.slice(at, at + BATCH).map(pid => rowOf(pid, variable))))
      rows.set(row.pid, row)
  for (const row of rows.values()) {
    const value = inherited(rows, row)
    if (value !== null && (await holds(row.pid, inode))) return value
  }
  return null
}
