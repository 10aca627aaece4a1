/**
 * When a start fails on a port conflict, also reports the other ports in the node's range that are in use. The leader
 * can then assign a free port on its next attempt, however many ports other programs hold.
 */
import { createReadStream } from 'node:fs'
import { createInterface } from 'node:readline'
import { type NodeId, podsOfNode, type State } from '../../scheduler/index.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Runtime } from './runtime.ts'

/** Returns the ports in use on any address of this machine, such as `20017/tcp`. */
export type ReadListening = () => Promise<readonly string[]>

/** Capped because the list is stored in the pod's record. The next conflict reports more ports. */
const REPORTED_MAX = 500

export const withPortConflicts = (
  runtime: Runtime,
  deps: { readonly self: NodeId; readonly state: () => State; readonly readListening: ReadListening },
): Runtime => ({
  ...runtime,
  async start(run) {
    try {
      return await runtime.start(run)
    } catch (thrown) {
      if (!(thrown instanceof Failure) || thrown.code !== 'E_PORT_IN_USE') throw thrown
      const { message, why, hint, facts } = thrown
      const listening = await deps.readListening().catch(() => [])
      const taken = foreignPorts(deps.state(), deps.self, { listening, after: Number(facts.port) || 0 })
      throw new Failure(
        thrown.code,
        { message, ...(why === undefined ? {} : { why }), ...(hint === undefined ? {} : { try: hint }) },
        { facts: { ...facts, taken: taken.join(' ') }, cause: thrown },
      )
    }
  },
})

/** The listening ports in the node's range that belong to no pod, in the order in which the leader would try them. */
export const foreignPorts = (
  state: State,
  self: NodeId,
  { listening, after }: { readonly listening: readonly string[]; readonly after: number },
): readonly string[] => {
  const [first, last] = state.nodes.get(self)?.portRange ?? [1, 0]
  const size = last - first + 1
  const own = new Set(
    [...podsOfNode(state, self)].flatMap(({ ports }) =>
      ports.map(({ host, protocol }) => `${host}/${protocol}`),
    ),
  )
  const distance = (key: string): number => (Number.parseInt(key, 10) - after + size) % size
  return [...new Set(listening)]
    .filter(key => Number.parseInt(key, 10) >= first && Number.parseInt(key, 10) <= last && !own.has(key))
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, REPORTED_MAX)
}

/** TCP_LISTEN in hexadecimal. */
const LISTENS = '0A'

/** Reads the tables of proc_net(5). Returns nothing on a system without them. */
export const readListening: ReadListening = async () => {
  const tables = ['tcp', 'tcp6', 'udp', 'udp6'] as const
  return (await Promise.all(tables.map(name => portsIn(name).catch(() => [])))).flat()
}

const portsIn = async (table: 'tcp' | 'tcp6' | 'udp' | 'udp6'): Promise<readonly string[]> => {
  const protocol = table.slice(0, 3)
  const ports: string[] = []
  const file = createReadStream(`/proc/net/${table}`, 'latin1')
  try {
    for await (const line of createInterface({ input: file })) {
      const [, port, state] =
        /^ *\d+: [0-9A-F]+:([0-9A-F]{4}) [0-9A-F]+:[0-9A-F]{4} ([0-9A-F]{2})/.exec(line) ?? []
      if (port === undefined) continue
      // The kernel lists listening sockets first. The connections after them may be many, so reading stops here.
      if (protocol === 'tcp' && state !== LISTENS) break
      ports.push(`${Number.parseInt(port, 16)}/${protocol}`)
    }
  } finally {
    file.destroy()
  }
  return ports
}
