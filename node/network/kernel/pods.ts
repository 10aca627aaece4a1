/** Gives the pods of this node addresses of their own, and links to them. */
import { addressOfNumber, numberOfAddress } from '../../../scheduler/index.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Namespace, PodNetwork } from '../../runtime/pod-network.ts'
import type { Proxy as ServiceProxy } from '../proxy/proxy.ts'
import { podLinkOf } from './names.ts'
import { batchOf, embeddedDnsRules, hostLines, makeLinkLines, type PodLink, podLines } from './pod-lines.ts'
import { routeName } from './present.ts'
import { hasLink, namespaceId, readRoutes, writeSetting } from './proc.ts'
import type { RunProgram } from './programs.ts'

/** This node's part of the pods' range. */
export type Subnet = {
  /** `10.80.7.1` */
  readonly gateway: string
  readonly dns: readonly string[]
  readonly mtu: number
}

export type PodLinksParts = {
  readonly run: RunProgram
  readonly ports: Pick<ServiceProxy, 'openPod' | 'closePod'>
  readonly log: Log
  /** Resolves when the node's own part is there; null: this cluster has no ranges. Rejects when it can't be made for now. */
  subnet(): Promise<Subnet | null>
  /** Resolves when the pod's network policy is installed, or it has none. Throws Failure otherwise. */
  guard(pod: string): Promise<void>
  /** A pod has got its address. */
  onAddress(pod: string): void
}

export type PodLinks = PodNetwork & {
  /** Null: the pod has none from this node. */
  addressOf(pod: string): string | null
  /** The routes to pods with a link, by their names in `present.ts`. */
  parts(): readonly string[]
  /** Makes routes and links again that others have removed. */
  restore(): Promise<void>
}

type Entry = {
  readonly address: string
  /** Rejects when a port is in use. */
  readonly opened: Promise<void>
  attached: { readonly link: PodLink; readonly path: string; readonly id: string } | null
}

/** `.2` to `.254` of a subnet. */
const PODS_MAX = 253
/** In one process: each takes this program 10 ms to begin, because of its memory. */
const BOTH_SIDES = 'printf %s "$1" | ip -batch - && printf %s "$2" | nsenter "$0" ip -batch -'
/** A sysctl of the network applies to the namespace of the process that writes it. */
const LOAD_DNS_RULES = 'echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet && nft -f -'
const pathOf = (namespace: Namespace): string =>
  'pid' in namespace ? `/proc/${namespace.pid}/ns/net` : namespace.path

export const createPodLinks = ({ run, ports, log, subnet, guard, onAddress }: PodLinksParts): PodLinks => {
  const pods = new Map<string, Entry>()
  /** An address comes again as late as possible: others may still send to it. */
  let lastOffset = Math.floor(Math.random() * PODS_MAX)

  /** Pods that another run of this program started may not be told yet, but have their routes. */
  const freeAddress = (gateway: string): string => {
    const taken = new Set([
      ...[...pods.values()].map(({ address }) => address),
      ...readRoutes().map(({ address }) => address),
    ])
    for (let step = 1; step <= PODS_MAX; step++) {
      const offset = (lastOffset + step) % PODS_MAX
      const address = addressOfNumber(numberOfAddress(gateway) + 1 + offset)
      if (taken.has(address)) continue
      lastOffset = offset
      return address
    }
    throw new Failure('E_RUNTIME_UNAVAILABLE', {
      message: `all ${PODS_MAX} addresses of this node are taken`,
      try: 'move pods to another node: tutti drain',
    })
  }

  const attachTo = async (link: PodLink, path: string): Promise<void> => {
    const { name } = link
    const inside = (): Promise<string> =>
      run('nsenter', [`--net=${path}`, 'ip', '-batch', '-'], batchOf(podLines(link)))
    if (hasLink(name)) {
      // Either it is this pod's, or the namespace of a former try is not quite gone.
      const isAttached = await inside().then(
        () => true,
        () => false,
      )
      if (isAttached) return void (await run('ip', ['-batch', '-'], batchOf(hostLines(link))))
      await run('ip', ['link', 'del', name]).catch(() => undefined)
    }
    const outside = batchOf([...makeLinkLines(link, path), ...hostLines(link)])
    await run('sh', ['-c', BOTH_SIDES, `--net=${path}`, outside, batchOf(podLines(link))])
    // A pod could name itself the machine's router. Its containers start only after this.
    writeSetting(`net/ipv6/conf/${name}/disable_ipv6`, '1')
  }

  /** Not those whose namespace is gone, as the kernel removes their links. */
  const attachedLinks = () =>
    [...pods].flatMap(([pod, { attached }]) =>
      // Without the check, another process with the same number would get the link.
      attached === null || namespaceId(attached.path) !== attached.id ? [] : [{ pod, ...attached }],
    )

  return {
    async open(pod, podPorts, hostAddress) {
      const own = await subnet()
      if (own === null) {
        // With only ports of the node, a pod that needs a policy would be open.
        await guard(pod)
        return null
      }
      let entry = pods.get(pod)
      if (entry === undefined) {
        const address = freeAddress(own.gateway)
        entry = { address, opened: ports.openPod(pod, address, podPorts, hostAddress), attached: null }
        pods.set(pod, entry)
        onAddress(pod)
      }
      try {
        await entry.opened
      } catch (thrown) {
        if (pods.get(pod) === entry) pods.delete(pod)
        throw thrown
      }
      return { address: entry.address, gateway: own.gateway, dns: own.dns }
    },
    async attach(pod, { address, gateway, hasEmbeddedDns }, namespace) {
      const own = await subnet()
      await guard(pod)
      const path = pathOf(namespace)
      const id = namespaceId(path)
      if (own === null || id === null)
        throw new Failure('E_RUNTIME_UNAVAILABLE', `${pod} has no network: ${path} is gone`)
      const link = { name: podLinkOf(pod), address, gateway, mtu: own.mtu }
      await attachTo(link, path)
      if (hasEmbeddedDns)
        await run('nsenter', [`--net=${path}`, 'sh', '-c', LOAD_DNS_RULES], embeddedDnsRules(link)).catch(
          thrown => log.warn('a pod has no DNS at 127.0.0.11', { pod, error: messageOf(thrown) }),
        )
      const entry = pods.get(pod)
      if (entry !== undefined) entry.attached = { link, path, id }
    },
    resume(pod, address, podPorts, hostAddress) {
      if (pods.has(pod)) return
      const opened = ports
        .openPod(pod, address, podPorts, hostAddress)
        .catch(thrown => log.warn('ports of a pod that runs are not held', { pod, error: messageOf(thrown) }))
      pods.set(pod, { address, opened, attached: null })
      onAddress(pod)
    },
    async close(pod) {
      pods.delete(pod)
      await ports.closePod(pod)
      const name = podLinkOf(pod)
      // The kernel removes it with the pod's namespace, perhaps at this very moment.
      if (hasLink(name)) await run('ip', ['link', 'del', name]).catch(() => undefined)
    },
    addressOf: pod => pods.get(pod)?.address ?? null,
    parts: () => attachedLinks().map(({ link }) => routeName(link.address)),
    async restore() {
      for (const { pod, link, path } of attachedLinks())
        await attachTo(link, path).catch(thrown =>
          log.warn('link of a pod not restored', { pod, error: messageOf(thrown) }),
        )
    },
  }
}
