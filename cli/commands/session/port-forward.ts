/** `tutti port-forward`: forwards local ports to a pod on any node. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { setTimeout as wait } from 'node:timers/promises'
import { type ErrorCode, Failure, failureOf } from '../../../node/diagnostics/errors.ts'
import type { ForwardView } from '../../../node/dialects/native/schema/sessions.ts'
import { argument, type Command, type CommandContext, option, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { relay } from '../../session/forward.ts'
import { type Listener, listenOn } from '../../session/listen.ts'
import { ONE_POD } from '../../target.ts'

const PORT_MAX = 65_535
/** How often to check whether the pod was replaced or has terminated. */
const POLL_MS = 2_000
/** How long a new connection waits for a replacement pod. */
const REPLACED_WITHIN_MS = 15_000
const RETRY_MS = 250
/** Transient errors: a replacement pod, or the same pod after a restart, may accept the connection. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['E_CONFLICT', 'E_UNREACHABLE'])

type Ports = {
  /** The local port. 0 picks a free port, and null uses the pod's port number. */
  readonly local: number | null
  readonly remote: string
}

/** Parses `80`, `8080:80`, `:80` or `8080:http`. Throws E_USAGE. */
export const parsePorts = (text: string): Ports => {
  const [, first, remote = ''] = /^(?:(\d*):)?([^:]+)$/.exec(text) ?? []
  const isPort = (port: string): boolean =>
    !/^\d+$/.test(port) || (Number(port) >= 1 && Number(port) <= PORT_MAX)
  const local = first === undefined ? null : Number(first)
  if (remote !== '' && isPort(remote) && (local ?? 0) <= PORT_MAX) return { local, remote }
  throw usage(`"${text}" is not a valid port mapping`, {
    why: 'the format is [LOCAL:]REMOTE, where REMOTE is a port number or name',
    try: 'tutti port-forward web 8080:80',
  })
}

export const command: Command = {
  arguments: [ONE_POD, argument('ports', '80, 8080:80, 8080:http, or :80 for any free local port', 'many')],
  options: [
    option('--address <address>', 'local address to listen on; default: localhost', { isRepeatable: true }),
  ],
  examples: [
    'tutti port-forward web 8080:80',
    'tutti port-forward db.1 5432 :9187',
    'tutti port-forward web 80 --address 0.0.0.0',
  ],
  isEndless: () => true,
  async run(call, session) {
    const [target = '', ...words] = call.args
    const mappings = words.map(parsePorts)
    const hosts = call.flags.list('address').flatMap(text => text.split(','))
    const views = await Promise.all(mappings.map(({ remote }) => session.client.forwardView(target, remote)))
    const listeners: Listener[] = []
    try {
      for (const [at, { local, remote }] of mappings.entries())
        for (const host of hosts.length === 0 ? ['localhost'] : hosts) {
          const view = views[at] as ForwardView
          const listener = await listenOn(host, local ?? view.port, socket => {
            void serve(socket, { target, port: remote, isOnePod: view.isOnePod }, session)
          })
          listeners.push(listener)
          await session.terminal.write(lineFor(listener, view, session))
        }
      return await watch(target, mappings[0]?.remote ?? '', views[0] as ForwardView, session)
    } finally {
      for (const { close } of listeners) close()
    }
  },
}

const lineFor = (
  { address, port }: Listener,
  view: ForwardView,
  { format, style }: CommandContext,
): string => {
  if (format === 'name') return `${address}\n`
  if (format !== 'table' && format !== 'wide')
    return `${JSON.stringify({ address, localPort: port, pod: view.name, node: view.node, port: view.port })}\n`
  const arrow = style.isAscii ? '->' : '→'
  return `${escapeLine(`${address} ${arrow} port ${view.port} of ${view.name} on ${view.node}`)}\n`
}

type Destination = { readonly target: string; readonly port: string; readonly isOnePod: boolean }

/** Forwards one connection. Never throws: an error is printed, and closes only this connection. */
const serve = async (socket: Socket, to: Destination, session: CommandContext): Promise<void> => {
  const { signal, terminal } = session
  const close = (): void => void socket.destroy()
  signal.addEventListener('abort', close, { once: true })
  socket.on('error', () => undefined)
  try {
    await relay(socket, await open(socket, to, session))
  } catch (thrown) {
    const { message, why } = failureOf(thrown)
    if (!signal.aborted && !socket.destroyed)
      terminal.note(`${escapeLine(why === undefined ? message : `${message}: ${why}`)}\n`)
    socket.resetAndDestroy()
  } finally {
    signal.removeEventListener('abort', close)
  }
}

/** Opens the tunnel. If the target is a workload, retries while a pod is being replaced. */
const open = async (socket: Socket, to: Destination, { client, signal }: CommandContext): Promise<Duplex> => {
  const untilMs = performance.now() + REPLACED_WITHIN_MS
  for (;;) {
    try {
      return await client.forward(to.target, { port: to.port })
    } catch (thrown) {
      const { code } = failureOf(thrown)
      const canRetry = !to.isOnePod && TRANSIENT.has(code) && performance.now() < untilMs
      if (!canRetry || socket.destroyed || signal.aborted) throw thrown
    }
    await wait(RETRY_MS, undefined, { signal })
  }
}

/** Reports each change of the target pod. Throws if the named pod has terminated, or the target no longer exists. */
const watch = async (
  target: string,
  port: string,
  first: ForwardView,
  { client, signal, terminal }: CommandContext,
): Promise<never> => {
  for (let last = first; ; ) {
    await wait(POLL_MS, undefined, { signal })
    try {
      const now = await client.forwardView(target, port)
      if (now.pod !== last.pod)
        terminal.note(`${escapeLine(`new connections go to ${now.name} on ${now.node}`)}\n`)
      last = now
    } catch (thrown) {
      const failure = failureOf(thrown)
      if (signal.aborted || !TRANSIENT.has(failure.code)) throw failure
      if (failure.code === 'E_CONFLICT' && first.isOnePod)
        throw new Failure('E_CONFLICT', {
          message: `${first.name} on ${first.node} has terminated`,
          why: `${target} names this one pod`,
          try: `tutti port-forward ${first.name.replace(/\.\d+$/, '')} …    follows the workload from pod to pod`,
        })
    }
  }
}
