/** Detects stale Unix sockets. A socket file stays behind when its process dies. */
import { createConnection } from 'node:net'

/** Whether a process listens on the unix socket. */
export const isSocketLive = (path: string): Promise<boolean> =>
  new Promise(resolve => {
    const probe = createConnection({ path })
    const settle = (isSocketLive: boolean): void => {
      probe.destroy()
      resolve(isSocketLive)
    }
    probe.once('connect', () => settle(true))
    probe.once('error', () => settle(false))
  })
