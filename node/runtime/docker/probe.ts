/**
 * Chooses where health checks reach a container: at its own address or, if this machine has no route to that, at its
 * published ports. The container networks of rootless engines and of engines in a virtual machine are unreachable from
 * the host.
 */
import { BlockList, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { ContainerInfo } from 'dockerode'
import type { ContainerState } from '../runtime.ts'
import { LABEL, portsOf, publishedOf } from './containers.ts'

/** Whether this machine can connect to a container's own address. */
export type CanReach = (address: string) => boolean

/** Fields of the engine's `/info`. Podman 4 reports `Rootless`, but omits it from its security options. */
export type EnginePlace = {
  readonly SecurityOptions?: readonly string[] | null
  readonly Rootless?: boolean
  readonly OperatingSystem?: string
}

/** A container's address is reachable if one of this machine's interfaces is in the same subnet. */
export const reachFrom =
  (
    engine: EnginePlace,
    interfaces: () => ReturnType<typeof networkInterfaces> = networkInterfaces,
  ): CanReach =>
  address => {
    const isRootless =
      engine.Rootless === true || engine.SecurityOptions?.some(option => option.startsWith('name=rootless'))
    if (isRootless || engine.OperatingSystem === 'Docker Desktop') return false
    const subnets = new BlockList()
    for (const { cidr, family } of Object.values(interfaces()).flatMap(entries => entries ?? [])) {
      const [network, prefix] = cidr?.split('/') ?? []
      if (network !== undefined) subnets.addSubnet(network, Number(prefix), familyOf(family))
    }
    return subnets.check(address, familyOf(isIP(address) === 6 ? 'IPv6' : 'IPv4'))
  }

const familyOf = (family: 'IPv4' | 'IPv6'): 'ipv4' | 'ipv6' => (family === 'IPv6' ? 'ipv6' : 'ipv4')

export const probeOf = (
  listed: readonly ContainerInfo[],
  info: ContainerInfo,
  canReach: CanReach,
): ContainerState['probe'] => {
  const given = info.Labels[LABEL.address]
  if (given) return { address: given, ports: portsOf(info.Labels) }
  const own = { address: addressOf(networkHolderOf(listed, info)), ports: portsOf(info.Labels) }
  if (own.address !== '' && canReach(own.address)) return own
  const published = publishedOf(info.Labels)
  return published === null ? own : { ...published, isProxied: true }
}

const SHARED_PREFIX = 'container:'

/** The container that owns this container's network namespace: itself, or another container of its pod. */
const networkHolderOf = (
  listed: readonly ContainerInfo[],
  info: ContainerInfo,
): ContainerInfo | undefined => {
  const mode = info.HostConfig?.NetworkMode ?? ''
  const shared = mode.startsWith(SHARED_PREFIX)
    ? mode.slice(SHARED_PREFIX.length)
    : info.Labels?.[LABEL.network]
  return shared === undefined ? info : listed.find(other => other.Id === shared)
}

const addressOf = (holder: ContainerInfo | undefined): string => {
  const networks = Object.values(holder?.NetworkSettings?.Networks ?? {})
  return networks.find(network => network.IPAddress !== '')?.IPAddress ?? ''
}
