/** Builds the registration in which a node describes itself to the cluster. */
import { type NodeId, type NodeNetwork, type NodeRegistration, PROTOCOL } from '../../scheduler/index.ts'
import type { NodeConfig } from '../config.ts'
import type { DetectedRuntime } from '../runtime/detect.ts'
import { formatHostPort, hostPortOf, reachable } from '../transport/host-port.ts'

/**
 * All `HOST:PORT` addresses at which peers can reach this node, in order of preference. They all have the same port.
 */
export const peerAddressesOf = (
  { addresses }: NodeConfig,
  { peerAddress }: NodeRegistration,
): readonly string[] => {
  const { port } = hostPortOf(peerAddress)
  return addresses.map(host => formatHostPort({ host, port }))
}

/** The advertised host, which may be a hostname or an IP address. */
export const hostOf = ({ addresses, address }: NodeConfig): string => addresses[0] ?? address

type Found = {
  readonly config: NodeConfig
  readonly detected: DetectedRuntime
  readonly network: NodeNetwork
  readonly id: NodeId
  readonly version: string
  /** The addresses that the node's transport has bound. */
  readonly listening: readonly string[]
  /** The size of the disk that holds the data directory, or null if unknown. */
  readonly diskBytes: number | null
}

const GIGABYTE = 1e9

export const factsOf = ({
  config,
  detected,
  network,
  id,
  listening,
  version,
  diskBytes,
}: Found): NodeRegistration => ({
  id,
  name: config.name,
  address: config.address,
  // Combines the advertised host with the port that was actually bound.
  peerAddress: formatHostPort({
    host: hostOf(config),
    port: Number(listening[0]?.split(':').at(-1) ?? config.listen.port),
  }),
  apiAddress: config.api === null ? null : formatHostPort(reachable(config.api, hostOf(config))),
  labels: config.labels,
  attributes: {
    ...detected.attributes,
    ...(diskBytes === null ? {} : { 'node.disk': String(Math.round(diskBytes / GIGABYTE)) }),
  },
  capacity: detected.capacity,
  runtime: detected.kind,
  runsCommands: detected.runsCommands,
  portRange: config.portRange,
  version,
  protocol: PROTOCOL,
  network,
})
