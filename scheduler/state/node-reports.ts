/** What a node reports to the log: its registration, and the status of its pods. */
import type { ContainerStatus } from '../model/container.ts'
import type { Labels } from '../model/meta.ts'
import type { NodeNetwork } from '../model/network.ts'
import type { Capacity, NodeId, RuntimeKind } from '../model/node.ts'
import type { Health, PodId, PodState } from '../model/pod.ts'

/** What a node registers when it joins or restarts. */
export type NodeRegistration = {
  readonly id: NodeId
  readonly name: string
  readonly address: string
  readonly peerAddress: string
  readonly apiAddress: string | null
  readonly labels: Labels
  readonly capacity: Capacity
  readonly runtime: RuntimeKind
  /** As in its row. */
  readonly runsCommands?: boolean
  readonly portRange: readonly [number, number]
  readonly version: string
  /** The protocol that its program speaks (protocol.ts). Absent: 1. */
  readonly protocol?: number
  /** Absent: as in its row. */
  readonly network?: NodeNetwork
  /** As in its row. */
  readonly attributes?: Labels
}

/** A node's report about one of its pods. Reports about pods that have ended, or run on other nodes, are ignored. */
export type PodReport = {
  readonly id: PodId
  readonly state: PodState
  readonly health: Health
  readonly restarts: number
  readonly reason: string | null
  readonly containers: readonly ContainerStatus[]
  /** As in the pod's row. */
  readonly failures?: number
  /** As in the pod's row. */
  readonly blockedPorts?: readonly string[]
  /** As in the pod's row. */
  readonly address?: string
}
