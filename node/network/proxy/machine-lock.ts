/** A mutex between nodes on the same machine. It is released when the holding process exits, even after a crash. */
import { connect, createServer, type Socket } from 'node:net'

export type MachineLock = { release(): void }

/**
 * The lock is an abstract Unix socket, which has no file and, like a port, is scoped to the network namespace. Linux
 * only.
 */
const pathOf = (name: string): string => `\0tutti/${name}`

/** Resolves with null if another process holds the lock. */
export const takeMachineLock = (name: string): Promise<MachineLock | null> =>
  new Promise((resolve, reject) => {
    const waiting = new Set<Socket>()
    const server = createServer(socket => {
      waiting.add(socket)
      socket.on('error', () => undefined)
      socket.on('close', () => waiting.delete(socket))
      socket.resume()
    })
    server.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(null) : reject(error),
    )
    server.listen(pathOf(name), () =>
      resolve({
        release() {
          server.close()
          for (const socket of waiting) socket.destroy()
        },
      }),
    )
  })

/**
 * Resolves when the holder releases the lock, or when the signal aborts. Another process may still take the lock first.
 */
export const machineLockReleased = (name: string, signal: AbortSignal): Promise<void> =>
  new Promise(resolve => {
    const socket = connect({ path: pathOf(name) })
    const leave = (): void => void socket.destroy()
    signal.addEventListener('abort', leave)
    if (signal.aborted) leave()
    socket.on('error', () => undefined)
    socket.on('close', () => {
      signal.removeEventListener('abort', leave)
      resolve()
    })
    socket.resume()
  })
