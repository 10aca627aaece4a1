/**
 * The agent's gate: a container does not start on files that are not the volume's current ones. The scheduler places no
 * such pod, but a pod that is already placed may restart its container at any time.
 */
import { type NodeId, type State, VOLUME_KIND } from '../../scheduler/index.ts'
import { Failure, failureOf } from '../diagnostics/errors.ts'
import type { Runtime } from '../runtime/runtime.ts'
import { isGuarded } from './guard.ts'

type GateDeps = {
  readonly self: NodeId
  state(): State
  /** Throws if this node's disk has lost the volume's files. */
  checkFiles(name: string): Promise<void>
}

export const withVolumeGate = (runtime: Runtime, { self, state, checkFiles }: GateDeps): Runtime => ({
  ...runtime,
  start(run) {
    // The name of an NFS mount is no volume's, even if a volume has the same.
    const volumes = (run.mounts ?? []).flatMap(({ source }) =>
      source.type === 'volume' && source.shared === undefined
        ? (VOLUME_KIND.get(state(), source.name) ?? [])
        : [],
    )
    if (volumes.every(({ status }) => status === undefined)) return runtime.start(run)
    const checkAll = async (): Promise<void> => {
      for (const row of volumes) {
        const { spec, status } = row
        if (status === undefined || spec.node === null) continue
        if (spec.node !== self) throw new Error(`volume ${spec.name} is on another node now`)
        if (status.pending !== undefined)
          throw new Error(`the files of volume ${spec.name} are being replaced`)
        if (isGuarded(row)) await checkFiles(spec.name)
      }
    }
    return checkAll().then(
      () => runtime.start(run),
      thrown => {
        const { message, why, hint } = failureOf(thrown)
        const text = [message, why, hint && `try: ${hint}`].filter(Boolean).join('; ')
        // With this code, the agent retries without counting a failure of the container.
        throw new Failure('E_RUNTIME_UNAVAILABLE', text)
      },
    )
  },
})
