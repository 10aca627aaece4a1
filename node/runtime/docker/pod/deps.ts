/** The dependencies that the parts of a pod share. */
import type { Engine } from '../../engine/client.ts'
import type { PodNetwork } from '../../pod-network.ts'
import type { KnownEngine } from '../engine-info.ts'
import type { Launcher } from '../launch.ts'
import type { Teardown } from '../teardown.ts'

export type PodDeps = {
  readonly engine: Engine
  readonly owner: { readonly cluster: string; readonly node: string }
  /** Whether the engine runs on this machine. */
  readonly isLocal: boolean
  /** The path of this node's API socket. */
  readonly socketPath: string
  readonly teardown: Teardown
  readonly launcher: Launcher
  readonly abilities: () => Promise<KnownEngine>
  readonly network: PodNetwork | null
}
