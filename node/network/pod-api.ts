/**
 * The API of a node for its pods, at the address and name where programs in pods look for that of Kubernetes: each node serves it itself, at a
 * virtual address that all nodes have.
 */
import {
  apiAddressOf,
  backoffMs,
  DEFAULT_NAMESPACE,
  inNamespace,
  type ServiceView,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { type NetworkView, ownService } from './view.ts'

/** Opens the API at this address, on any port, and resolves with the port. */
export type ListenForPods = (address: string) => Promise<number>

export type PodApi = {
  /** Called once, when the API has started. */
  serve(listen: ListenForPods): void
  /** With the service that leads pods to the API. Only for nodes whose pods have addresses. */
  addTo(view: NetworkView): NetworkView
  /** As sentences. */
  problems(): readonly string[]
  stop(): void
}

const NAME = inNamespace(DEFAULT_NAMESPACE, 'kubernetes')
/** When a user has a service with that name. No service of a user has a space in its name. */
const OTHER_NAME = 'api of this node'
const PORT = 443
/** The kernel gets the address a little after the first view. */
const [OPEN_AGAIN_MS_MIN, OPEN_AGAIN_MS_MAX] = [50, 5_000]

/** `onListening`: `addTo` has another answer now. */
export const createPodApi = (parts: {
  readonly clock: Clock
  readonly log: Log
  onListening(): void
}): PodApi => {
  const { clock, log, onListening } = parts
  let listen: ListenForPods | null = null
  let address: string | null = null
  let isOpening = false
  let port: number | null = null
  let problem: string | null = null
  let isStopped = false
  let cancel = (): void => undefined
  /** Rules are made again only for another object. */
  let former: ServiceView | null = null

  const open = async (failures: number): Promise<void> => {
    if (listen === null || address === null || isStopped) return
    isOpening = true
    try {
      port = await listen(address)
      problem = null
      onListening()
    } catch (thrown) {
      if (isStopped) return
      problem = `pods do not reach the API at ${address}: ${messageOf(thrown)}`
      log.debug('api does not listen for pods', { address, error: messageOf(thrown) })
      const delayMs = backoffMs(OPEN_AGAIN_MS_MIN, OPEN_AGAIN_MS_MAX, failures)
      cancel = clock.after(delayMs, () => void open(failures + 1))
    }
  }
  const openOnce = (): void => {
    if (!isOpening) void open(0)
  }

  const serviceOf = (name: string, { ranges, self }: NetworkView): ServiceView => {
    const found = apiAddressOf(ranges)
    const own = port === null ? null : { address: found, port }
    const endpoints = own === null ? [] : [{ pod: null, node: self.id, own, host: null }]
    const target = { targetPort: own?.port ?? PORT, nodePort: null, endpoints }
    return ownService({
      name,
      address: found,
      ports: [{ name: 'https', port: PORT, protocol: 'tcp', ...target }],
    })
  }

  return {
    serve(how) {
      listen = how
      openOnce()
    },
    addTo(view) {
      address = apiAddressOf(view.ranges)
      openOnce()
      const name = view.services.some(service => service.name === NAME) ? OTHER_NAME : NAME
      const service = serviceOf(name, view)
      const isSame = former?.name === name && former.ports[0]?.targetPort === service.ports[0]?.targetPort
      former = isSame ? former : service
      return { ...view, services: [...view.services, former ?? service] }
    },
    problems: () => (problem === null ? [] : [problem]),
    stop() {
      isStopped = true
      cancel()
    },
  }
}
