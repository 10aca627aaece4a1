/** Binds the API's listeners: the unix socket, which other users can never access, and the TCP address. */
import { link, lstat, mkdir, rm, unlink } from 'node:fs/promises'
import type { ListenOptions, Server } from 'node:net'
import { basename, join } from 'node:path'
import { conflict, Failure, invalid } from '../../diagnostics/errors.ts'
import { sharedSocketFolder } from '../../files/paths.ts'
import { isSocketLive } from '../../files/unix-socket.ts'
import { formatHostPort } from '../../transport/host-port.ts'

/** On Linux `sun_path` has 108 bytes, including the terminating NUL. */
const SOCKET_PATH_BYTES_MAX = 107
const PRIVATE_UMASK = 0o177
/**
 * The listen backlog, for clients that connect while the node is busy. When it is full, the unix socket refuses
 * connections immediately.
 */
const BACKLOG = 4_096

/**
 * Binds with mode 0600, and replaces a stale socket file. Throws E_CONFLICT if a node is listening on the path or it is
 * not a socket, and E_INVALID if the path is too long.
 */
export const listenOnSocket = async (server: Server, path: string): Promise<void> => {
  if (Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX)
    throw invalid({
      message: `the path of the API socket is too long: ${path}`,
      why: `the system allows ${SOCKET_PATH_BYTES_MAX} bytes`,
      try: 'choose a shorter data directory with --data',
      facts: { path },
    })
  await removeStale(path)
  // libuv binds the path synchronously, so the temporary umask affects nothing else.
  const previous = process.umask(PRIVATE_UMASK)
  let listening: Promise<void>
  try {
    listening = listen(server, { path })
  } finally {
    process.umask(previous)
  }
  await listening.catch(cause => {
    throw conflict({
      message: `the API socket ${path} cannot be opened`,
      why: String((cause as Error).message),
      facts: { path },
      cause,
    })
  })
}

/** Hard-links the socket into an otherwise empty folder, which containers can mount. */
export const shareSocket = async (path: string): Promise<void> => {
  const folder = sharedSocketFolder(path)
  const shared = join(folder, basename(path))
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await rm(shared, { force: true })
  await link(path, shared)
}

const removeStale = async (path: string): Promise<void> => {
  const file = await lstat(path).catch(() => null)
  if (file === null) return
  if (!file.isSocket())
    throw conflict({
      message: `${path} already exists`,
      why: 'it is not a socket',
      try: `move it away: mv ${path} ${path}.old`,
      facts: { path },
    })
  if (await isSocketLive(path))
    throw conflict({
      message: 'another node already runs in this data directory',
      why: `it is listening on ${path}`,
      try: 'choose another directory with --data, or stop the other node first',
      facts: { path },
    })
  await unlink(path)
}

export type TcpAddress = { readonly host: string; readonly port: number }

/** Parses `HOST:PORT` or `[IPv6]:PORT`. Throws E_INVALID. */
export const parseTcpAddress = (text: string): TcpAddress => {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s]+)):(\d{1,5})$/.exec(text)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  if (host !== undefined && port <= 65_535) return { host, port }
  throw invalid({
    message: `"${text}" is not an address`,
    why: 'it must be HOST:PORT',
    try: '--api 127.0.0.1:7700',
    facts: { address: text },
  })
}

/** Throws E_PORT_IN_USE, or E_INVALID for an address that this machine does not have. */
export const listenOnTcp = async (server: Server, { host, port }: TcpAddress): Promise<TcpAddress> => {
  await listen(server, { host, port }).catch(cause => {
    throw bindFailure({ host, port }, cause as NodeJS.ErrnoException)
  })
  const bound = server.address()
  return { host, port: typeof bound === 'object' && bound !== null ? bound.port : port }
}

const bindFailure = ({ host, port }: TcpAddress, cause: NodeJS.ErrnoException): Failure => {
  const options = { facts: { host, port }, cause }
  if (cause.code === 'EADDRINUSE')
    return new Failure('E_PORT_IN_USE', {
      message: `the API address ${formatHostPort({ host, port })} is in use`,
      why: 'another program, maybe another node, listens there',
      try: `find the process: ss -ltnp 'sport = :${port}', or choose another address with --api HOST:PORT`,
      ...options,
    })
  return invalid({
    message: `the node cannot listen on ${formatHostPort({ host, port })}`,
    why: cause.message,
    try: 'choose an address of this machine with --api HOST:PORT',
    ...options,
  })
}

const listen = (server: Server, options: ListenOptions): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ ...options, backlog: BACKLOG }, () => {
      server.removeListener('error', reject)
      resolve()
    })
  })
