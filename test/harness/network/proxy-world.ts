/** A node's service proxy, with test servers as its pods, for tests of what clients observe. */
import { createSocket } from 'node:dgram'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import {
  createProxy,
  type ProxyParts,
  type Proxy as ServiceProxy,
} from '../../../node/network/proxy/proxy.ts'
import { NO_CERTIFICATES } from '../../../node/network/sites/certificates.ts'
import type { NetworkView } from '../../../node/network/view.ts'
import type { NodeId, PodId, ServiceView } from '../../../scheduler/index.ts'
import { until } from '../run-command.ts'

type ServedPort = ServiceView['ports'][number]
type Endpoint = ServedPort['endpoints'][number]

export type Served = {
  readonly name?: string
  readonly nodePort?: number | null
  readonly port?: number
  readonly protocol?: 'tcp' | 'udp'
  readonly address?: string
  readonly endpoints: readonly Endpoint[]
} & Partial<Pick<ServiceView, 'spec' | 'externalName' | 'sleeper' | 'sleepAfterMs' | 'isStopped'>>

export const endpoint = (pod: string, port: number, node = 'ash'): Endpoint => ({
  pod: pod as PodId,
  node: node as NodeId,
  own: null,
  host: { address: '127.0.0.1', port },
})

export const viewOf = (
  services: readonly Served[],
  self: {
    readonly address?: string
    readonly pods?: 'addresses' | 'host-ports'
    readonly services?: 'kernel' | 'proxy'
  } = {},
): NetworkView => {
  const { address = '192.0.2.1', pods = 'host-ports', services: served = 'proxy' } = self
  return {
    cluster: `test-${process.pid}`,
    ranges: { pods: '127.80.0.0/14', services: '127.84.0.0/16' },
    self: {
      id: 'ash' as NodeId,
      name: 'ash',
      number: 1,
      address,
      gateway: '127.80.1.1',
      subnet: '127.80.1.0/24',
      network: { pods, services: served },
      isAlive: true,
    },
    others: [],
    sites: [],
    policies: [],
    pods: [],
    hostPorts: [],
    staying: [],
    services: services.map(service => ({
      name: 'web',
      source: 'workload',
      spec: {},
      members: [],
      externalName: null,
      networks: [],
      sleeper: null,
      ...service,
      address: service.address ?? null,
      ports: [
        {
          name: 'main',
          port: service.port ?? 80,
          targetPort: 80,
          protocol: service.protocol ?? 'tcp',
          nodePort: service.nodePort ?? null,
          endpoints: service.endpoints,
        },
      ],
    })),
  }
}

export const startProxy = (parts: Partial<ProxyParts> = {}): ServiceProxy =>
  createProxy({
    clock: systemClock(),
    log: silentLog,
    sites: { ports: null, certificates: () => NO_CERTIFICATES },
    use: () => undefined,
    onPorts: () => undefined,
    ...parts,
  })

type Pod = { readonly port: number; readonly sockets: Set<Socket>; stop(): Promise<void> }

/** By default, the pod echoes each line with its name as a prefix. */
const startPod = (
  name: string,
  listening: { readonly port?: number; readonly host?: string; readonly backlog?: number } = {},
  onConnection = (socket: Socket): void => {
    socket.on('data', line => socket.write(`${name}: ${line}`))
    socket.on('end', () => socket.end())
  },
): Promise<Pod> =>
  new Promise((resolve, reject) => {
    const sockets = new Set<Socket>()
    const server: Server = createServer({ allowHalfOpen: true }, socket => {
      sockets.add(socket)
      socket.on('error', () => undefined)
      socket.on('close', () => sockets.delete(socket))
      onConnection(socket)
    })
    server.on('error', reject)
    server.listen({ host: '127.0.0.1', port: 0, ...listening }, () =>
      resolve({
        port: (server.address() as { port: number }).port,
        sockets,
        stop: () =>
          new Promise(done => {
            server.close(() => done())
            for (const socket of sockets) socket.destroy()
          }),
      }),
    )
  })

/**
 * Sends one line, and returns the first response, the error code, or `closed` if the peer closed without responding.
 */
export const ask = (
  port: number,
  line = 'hello',
  host = '127.0.0.1',
  localAddress?: string,
): Promise<string> =>
  new Promise(resolve => {
    const socket = connect({ host, port, ...(localAddress ? { localAddress } : {}) }, () =>
      socket.write(line),
    )
    socket.on('error', error => resolve((error as NodeJS.ErrnoException).code ?? error.message))
    socket.on('close', () => resolve('closed'))
    socket.on('data', response => {
      resolve(`${response}`)
      socket.destroy()
    })
  })

/** Sends a UDP datagram repeatedly until there is a response. */
export const askUdp = (port: number, line = 'hello', host = '127.0.0.1'): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = createSocket('udp4')
    const send = (): void => socket.send(line, port, host)
    const again = setInterval(send, 200)
    const late = setTimeout(() => socket.emit('error', new Error('no response within 10 s')), 10_000)
    const end = (): void => {
      clearInterval(again)
      clearTimeout(late)
      socket.close()
    }
    socket.on('error', error => {
      end()
      reject(error)
    })
    socket.on('message', (response, from) => {
      end()
      resolve(`${response} from ${from.address}`)
    })
    send()
  })

const startUdpPod = (name: string): Promise<{ readonly port: number; stop(): void }> =>
  new Promise(resolve => {
    const socket = createSocket('udp4')
    socket.on('message', (message, from) => socket.send(`${name}: ${message}`, from.port, from.address))
    socket.bind({ address: '127.0.0.1' }, () =>
      resolve({ port: socket.address().port, stop: () => socket.close() }),
    )
  })

/** Tracks the proxies and pods that a test starts, and stops them in `end`. */
export class ProxyWorld {
  readonly #cleanUps: (() => unknown)[] = []

  proxy(parts?: Partial<ProxyParts>): ServiceProxy {
    const proxy = startProxy(parts)
    this.#cleanUps.push(() => proxy.stop())
    return proxy
  }

  async pod(...args: Parameters<typeof startPod>): Promise<Pod> {
    const pod = await startPod(...args)
    this.#cleanUps.push(() => pod.stop())
    return pod
  }

  async udpPod(name: string): Promise<{ readonly port: number }> {
    const pod = await startUdpPod(name)
    this.#cleanUps.push(() => pod.stop())
    return pod
  }

  async end(): Promise<void> {
    for (const end of this.#cleanUps.splice(0)) await end()
  }
}

export const waitForListener = (
  proxy: ServiceProxy,
  port: number,
  protocol: 'tcp' | 'udp' = 'tcp',
): Promise<true> => until(`port ${port} to be open`, 5_000, () => proxy.holds(port, protocol) || null)
