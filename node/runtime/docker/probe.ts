/**
 * Where health checks reach a container: at its own address or, where this machine has no way there, at its published
 * ports. Engines without root and those in a virtual machine keep their containers' network to themselves.
 */
import { BlockList, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { ContainerInfo } from 'dockerode'
import type { ContainerState } from '../runtime.ts'
import { LABEL, portsOf, publishedOf } from './containers.ts'

/** Whether connections to a container's own address arrive. */
export type CanReach = (address: string) => boolean

/** What an engine says of itself. Podman 4 tells `Rootless` and leaves it out of its security options. */
export type EnginePlace = {
  readonly SecurityOptions?: readonly string[] | null
  readonly Rootless?: boolean
  readonly OperatingSystem?: string
}

/** An engine's network is this machine's own where one of its interfaces is in it. */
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

/** The container whose network this one uses: its own, or that of its pod's first. */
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
