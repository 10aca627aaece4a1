/** Finds leaked file descriptors of this process, and names the request of each leaked connection. */
import { subscribe } from 'node:diagnostics_channel'
import { readdirSync, readlinkSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'

/** Returns the targets of all file descriptors, such as `socket:[4711]`. */
const listOpenFiles = (): readonly string[] =>
  readdirSync('/proc/self/fd').flatMap(descriptor => {
    try {
      return [readlinkSync(`/proc/self/fd/${descriptor}`)]
    } catch {
      // Closed since the listing, as the listing's own descriptor always is.
      return []
    }
  })

/** Returns a function that lists what was opened since this call, and is still open. */
export const watchOpenFiles = (): (() => readonly string[]) => {
  const before = new Set(listOpenFiles())
  const requests = new Map<Socket, string>()
  subscribe('http.server.request.start', message => {
    const { request, socket } = message as { readonly request: IncomingMessage; readonly socket: Socket }
    requests.set(socket, `the connection of ${request.method} ${request.url}`)
    socket.once('close', () => requests.delete(socket))
  })
  return () => [...listOpenFiles().filter(file => !before.has(file)), ...requests.values()]
}
