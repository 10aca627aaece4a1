/** Fetches the images of a volume's pods ahead of a move or failover, so that the download is not part of the outage. */
import { findVolumeUsers, type NodeId, type State, VOLUME_KIND } from '../../../scheduler/index.ts'
import { buildRun } from '../../agent/assignments/assignments.ts'
import { type ConfigSources, readRegistryConfigs } from '../../agent/assignments/registry-configs.ts'
import { revisionToRun } from '../../agent/assignments/template.ts'
import type { Runtime } from '../../runtime/runtime.ts'

export type ImageDeps = Pick<ConfigSources, 'configs'> & {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, 'prepare' | 'images'>
  state(): State
}

export const fetchImages = async (
  deps: ImageDeps,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const { self, runtime } = deps
  const state = deps.state()
  const node = state.nodes.get(self)
  const cluster = state.cluster?.id
  if (runtime.images === undefined || node === undefined || cluster === undefined) return
  const rows = names.flatMap(name => VOLUME_KIND.get(state, name) ?? [])
  for (const pod of findVolumeUsers(state, rows)) {
    const template = revisionToRun(state, pod)?.pod
    const workloadIndex = state.workloads.get(pod.workload)?.createdIndex
    if (template === undefined || workloadIndex === undefined) continue
    const source = { cluster, node, pod, template, workloadIndex, lacksSandbox: false, isBatch: false }
    for (const spec of template.containers) {
      if (spec.image === null) continue
      const registryConfigs = await readRegistryConfigs(pod.workload, spec, deps)
      const run = { ...buildRun(source, spec), ...(registryConfigs.length === 0 ? {} : { registryConfigs }) }
      await runtime.prepare(run, { signal, progress: () => undefined })
    }
  }
}
