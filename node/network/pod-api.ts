/**
 * Exposes the API to pods at the address and DNS name where in-cluster Kubernetes clients expect it. The virtual IP is
 * the same on all nodes, and each node serves its own pods.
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
import { internalService, type NetworkView } from './view.ts'

/** Starts an API listener on an ephemeral port of this address, and resolves with the port. */
export type ListenForPods = (address: string) => Promise<number>

export type PodApi = {
  /** Called once, after the API has started. */
  serve(listen: ListenForPods): void
  /**
   * Returns the view with an added service that routes pods to the API. Only for nodes whose pods have their own
   * addresses.
   */
  addTo(view: NetworkView): NetworkView
  /** Current problems, as sentences for `tutti doctor`. */
  problems(): readonly string[]
  stop(): void
}

const NAME = inNamespace(DEFAULT_NAMESPACE, 'kubernetes')
/**
 * The service's name if a user already has a service called `kubernetes`. It cannot collide, because users' service
 * names have no spaces.
 */
const FALLBACK_NAME = 'api of this node'
const PORT = 443
/** Backoff for binding, because the address is configured in the kernel shortly after the first view. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [50, 5_000]

/** `onListening` is called when the result of `addTo` has changed. */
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
  /** Reused while unchanged, because kernel rules are cached by object identity. */
  let cached: ServiceView | null = null

  const open = async (failures: number): Promise<void> => {
    if (listen === null || address === null || isStopped) return
    isOpening = true
    try {
      port = await listen(address)
      problem = null
      onListening()
    } catch (thrown) {
      if (isStopped) return
      problem = `pods cannot reach the API at ${address}: ${messageOf(thrown)}`
      log.debug('api failed to listen for pods', { address, error: messageOf(thrown) })
      const delayMs = backoffMs(RETRY_MS_MIN, RETRY_MS_MAX, failures)
      cancel = clock.after(delayMs, () => void open(failures + 1))
    }
  }
  const openOnce = (): void => {
    if (!isOpening) void open(0)
  }

  const buildService = (name: string, { ranges, self }: NetworkView): ServiceView => {
    const found = apiAddressOf(ranges)
    const own = port === null ? null : { address: found, port }
    const endpoints = own === null ? [] : [{ pod: null, node: self.id, own, host: null }]
    const target = { targetPort: own?.port ?? PORT, nodePort: null, endpoints }
    return internalService({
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
      const name = view.services.some(service => service.name === NAME) ? FALLBACK_NAME : NAME
      const service = buildService(name, view)
      const isSame = cached?.name === name && cached.ports[0]?.targetPort === service.ports[0]?.targetPort
      cached = isSame ? cached : service
      return { ...view, services: [...view.services, cached ?? service] }
    },
    problems: () => (problem === null ? [] : [problem]),
    stop() {
      isStopped = true
      cancel()
    },
  }
}
