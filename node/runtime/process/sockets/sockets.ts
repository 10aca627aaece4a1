/**
 * Listening sockets for commands that ask for them (sd_listen_fds(3)). They stay open between two runs of a command, and from one pod to the
 * next in its place, so that no restart refuses a connection.
 */
import type { PodPort } from '../../../../scheduler/index.ts'
import type { Clock } from '../../../async/clock.ts'
import type { ContainerRun } from '../../runtime.ts'
import type { HostAbilities } from '../host-features.ts'
import { isHandedOver, portInUse } from '../ports.ts'
import { createPortSockets } from './port-sockets.ts'
import { type OpenSocket, openSocketFile, socketInUse } from './socket-files.ts'

export type ListeningSocket = {
  /** Of its port, or the last part of its path. */
  readonly name: string
  readonly fd: number
}

export type Sockets = {
  /**
   * In the order of the run's ports and files; none when it does not ask for them. The same ones until its pod is closed. Closes those that
   * waited in the same places for another pod. Throws E_PORT_IN_USE, and E_COMMAND_INVALID for a file that cannot be made.
   */
  open(run: ContainerRun): Promise<readonly ListeningSocket[]>
  /** Soon: the next pod in its place may take them over. */
  close(pod: string): void
  /** Commands keep what they have. */
  end(): void
}

type Opened = {
  readonly pod: string
  /** `web.1`: the next pod in its place has the same. */
  readonly podName: string
  /** How a file was asked for: another form needs another socket. */
  readonly form: string
  readonly opening: Promise<OpenSocket>
  /** Set while no pod has it: calls off its end. */
  readonly keep?: () => void
}

type WantedSocket = {
  readonly name: string
  /** Of the machine: only one socket can be there. */
  readonly place: string
  readonly form: string
  open(): Promise<OpenSocket>
}

/** The leader has to learn of the end of a pod, and choose the next. */
const HELD_MS = 2_000

export const createSockets = (clock: Pick<Clock, 'after'>, abilities: HostAbilities): Sockets => {
  const opened = new Map<string, Opened>()
  const ports = createPortSockets()

  const placeOf = ({ address }: ContainerRun, { host, protocol }: PodPort): string =>
    `${address} ${host}/${protocol}`

  const wantedBy = (run: ContainerRun): readonly WantedSocket[] => {
    const { spec } = run
    // All who have a socket share this setting of it.
    const mode = spec.blockingSockets ? 'blocking' : ''
    const wanted = run.ports
      .filter(port => isHandedOver(spec, port))
      .map(
        (port): WantedSocket => ({
          name: port.name,
          place: placeOf(run, port),
          form: mode,
          open: () =>
            ports.open(run.address, port).catch(thrown => {
              throw portInUse(run, port, thrown)
            }),
        }),
      )
    for (const [path, file] of Object.entries(spec.socketFiles ?? {})) {
      const { position = wanted.length } = file
      wanted.splice(position, 0, {
        name: path.slice(path.lastIndexOf('/') + 1).replaceAll(':', '_'),
        place: path,
        form: mode + JSON.stringify(file),
        open: () => openSocketFile(path, file, abilities, () => opened.delete(path)),
      })
    }
    return wanted
  }

  const closeAt = async (place: string, { opening }: Opened): Promise<void> => {
    opened.delete(place)
    const socket = await opening.catch(() => null)
    await socket?.close()
  }

  const makeWay = async (run: ContainerRun, wanted: readonly WantedSocket[]): Promise<void> => {
    const forms = new Map(wanted.map(({ place, form }) => [place, form]))
    const places = new Set([...run.ports.map(port => placeOf(run, port)), ...forms.keys()])
    const closing = [...places].flatMap(place => {
      const socket = opened.get(place)
      if (socket === undefined) return []
      const isOwn =
        socket.pod === run.key.pod || (socket.keep !== undefined && socket.podName === run.key.podName)
      if (isOwn && forms.get(place) === socket.form) return []
      if (!isOwn && socket.keep === undefined) throw socketInUse(place)
      socket.keep?.()
      return [closeAt(place, socket)]
    })
    await Promise.all(closing)
  }

  return {
    async open(run) {
      const wanted = wantedBy(run)
      await makeWay(run, wanted)
      const sockets: ListeningSocket[] = []
      for (const { name, place, form, open } of wanted) {
        const { pod, podName } = run.key
        const former = opened.get(place)
        former?.keep?.()
        const socket: Opened = { pod, podName, form, opening: former?.opening ?? open() }
        opened.set(place, socket)
        try {
          sockets.push({ name, fd: (await socket.opening).fd })
        } catch (thrown) {
          opened.delete(place)
          throw thrown
        }
      }
      return sockets
    },
    close(pod) {
      for (const [place, socket] of opened) {
        if (socket.pod !== pod || socket.keep !== undefined) continue
        const held: Opened = {
          ...socket,
          keep: clock.after(HELD_MS, () => {
            if (opened.get(place) === held) void closeAt(place, socket)
          }),
        }
        opened.set(place, held)
      }
    },
    end() {
      for (const { keep } of opened.values()) keep?.()
      ports.end()
    },
  }
}
