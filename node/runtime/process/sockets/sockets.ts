/**
 * Holds the listening sockets of socket-activated commands (sd_listen_fds(3)). A socket stays open between runs, and
 * from a pod to its replacement, so that no connection is refused during a restart.
 */
import type { PodPort } from '../../../../scheduler/index.ts'
import type { Clock } from '../../../async/clock.ts'
import type { ContainerRun } from '../../runtime.ts'
import type { HostAbilities } from '../host-features.ts'
import { isHandedOver, portInUse } from '../ports.ts'
import { createPortSockets } from './port-sockets.ts'
import { type OpenSocket, openSocketFile, socketInUse } from './socket-files.ts'

export type ListeningSocket = {
  /** The port's name, or the last component of the socket's path. */
  readonly name: string
  readonly fd: number
}

export type Sockets = {
  /**
   * Returns the run's sockets in the order of its ports and files, or none without socket activation. Returns the same
   * sockets until the pod is closed. Closes sockets that were held at the same addresses for a different pod. Throws
   * E_PORT_IN_USE, or E_COMMAND_INVALID if a socket file cannot be created.
   */
  open(run: ContainerRun): Promise<readonly ListeningSocket[]>
  /** Closes the pod's sockets after a delay, during which its replacement can take them over. */
  close(pod: string): void
  /** Closes the daemon's copies of the port sockets. Running commands keep theirs. */
  end(): void
}

type Opened = {
  readonly pod: string
  /** The pod's name, such as `web.1`, which its replacement shares. */
  readonly podName: string
  /** The socket's options, serialized. Different options require a new socket. */
  readonly options: string
  readonly opening: Promise<OpenSocket>
  /** Set while no pod owns the socket. Cancels the delayed close. */
  readonly cancelClose?: () => void
}

type SocketSpec = {
  readonly name: string
  /** The address with its port, or the file path. Only one socket on the machine can be bound to it. */
  readonly endpoint: string
  readonly options: string
  open(): Promise<OpenSocket>
}

/** Long enough for the leader to learn of a pod's exit and schedule its replacement. */
const HELD_MS = 2_000

export const createSockets = (clock: Pick<Clock, 'after'>, abilities: HostAbilities): Sockets => {
  const opened = new Map<string, Opened>()
  const ports = createPortSockets()

  const endpointOf = ({ address }: ContainerRun, { host, protocol }: PodPort): string =>
    `${address} ${host}/${protocol}`

  const specsOf = (run: ContainerRun): readonly SocketSpec[] => {
    const { spec } = run
    // All holders of a socket share its blocking mode.
    const mode = spec.blockingSockets ? 'blocking' : ''
    const specs = run.ports
      .filter(port => isHandedOver(spec, port))
      .map(
        (port): SocketSpec => ({
          name: port.name,
          endpoint: endpointOf(run, port),
          options: mode,
          open: () =>
            ports.open(run.address, port).catch(thrown => {
              throw portInUse(run, port, thrown)
            }),
        }),
      )
    for (const [path, file] of Object.entries(spec.socketFiles ?? {})) {
      const { position = specs.length } = file
      specs.splice(position, 0, {
        name: path.slice(path.lastIndexOf('/') + 1).replaceAll(':', '_'),
        endpoint: path,
        options: mode + JSON.stringify(file),
        open: () => openSocketFile(path, file, abilities, () => opened.delete(path)),
      })
    }
    return specs
  }

  const closeAt = async (endpoint: string, { opening }: Opened): Promise<void> => {
    opened.delete(endpoint)
    const socket = await opening.catch(() => null)
    await socket?.close()
  }

  const closeConflicts = async (run: ContainerRun, specs: readonly SocketSpec[]): Promise<void> => {
    const optionsAt = new Map(specs.map(({ endpoint, options }) => [endpoint, options]))
    const endpoints = new Set([...run.ports.map(port => endpointOf(run, port)), ...optionsAt.keys()])
    const closing = [...endpoints].flatMap(endpoint => {
      const socket = opened.get(endpoint)
      if (socket === undefined) return []
      const isOwn =
        socket.pod === run.key.pod || (socket.cancelClose !== undefined && socket.podName === run.key.podName)
      if (isOwn && optionsAt.get(endpoint) === socket.options) return []
      if (!isOwn && socket.cancelClose === undefined) throw socketInUse(endpoint)
      socket.cancelClose?.()
      return [closeAt(endpoint, socket)]
    })
    await Promise.all(closing)
  }

  return {
    async open(run) {
      const specs = specsOf(run)
      await closeConflicts(run, specs)
      const sockets: ListeningSocket[] = []
      for (const { name, endpoint, options, open } of specs) {
        const { pod, podName } = run.key
        const previous = opened.get(endpoint)
        previous?.cancelClose?.()
        const socket: Opened = { pod, podName, options, opening: previous?.opening ?? open() }
        opened.set(endpoint, socket)
        try {
          sockets.push({ name, fd: (await socket.opening).fd })
        } catch (thrown) {
          opened.delete(endpoint)
          throw thrown
        }
      }
      return sockets
    },
    close(pod) {
      for (const [endpoint, socket] of opened) {
        if (socket.pod !== pod || socket.cancelClose !== undefined) continue
        const held: Opened = {
          ...socket,
          cancelClose: clock.after(HELD_MS, () => {
            if (opened.get(endpoint) === held) void closeAt(endpoint, socket)
          }),
        }
        opened.set(endpoint, held)
      }
    },
    end() {
      for (const { cancelClose } of opened.values()) cancelClose?.()
      ports.end()
    },
  }
}
