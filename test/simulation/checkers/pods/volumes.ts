/**
 * Checks local volumes: their pods are scheduled on the node that has the data, and containers on two machines never
 * use one volume at the same time.
 */
import type { Pod, PodTemplate, State } from '../../../../scheduler/index.ts'
import type { Machine } from '../../world/machine.ts'
import type { Check } from '../checker.ts'
import type { View } from '../view.ts'

export const volumes: Check = fail => {
  /** Volume names by pod ID. They are recorded here because a container may outlive its pod's row in the state. */
  const ofPod = new Map<string, readonly string[]>()
  let machines: readonly Machine[] = []
  return {
    name: 'volumes',
    begin(world: View) {
      machines = world.machines
    },
    committed({ entry, request, state }) {
      if (request?.command.type !== 'plan/Apply') return
      for (const change of request.command.plan.changes) {
        const pod = change.type === 'start' ? state.pods.get(change.pod.id) : undefined
        if (pod?.createdIndex !== entry.index) continue
        const names = volumesOf(state, pod)
        if (names.length > 0) ofPod.set(pod.id, names)
        const stray = names.find(name => homeOf(state, name) !== pod.node)
        if (stray !== undefined)
          fail(
            `entry ${entry.index} placed ${pod.workload}.${pod.slot} on ${pod.node} without its volume ${stray}`,
          )
      }
    },
    applied() {
      if (ofPod.size === 0) return
      const users = new Map<string, { readonly machine: string; readonly pod: string }>()
      for (const machine of machines)
        for (const { state } of machine.host.containers()) {
          if (state.state !== 'running') continue
          const { pod, podName } = state.key
          for (const name of ofPod.get(pod) ?? []) {
            const other = users.get(name)
            if (other !== undefined && other.machine !== machine.id)
              fail(
                `${podName} on ${machine.id} and ${other.pod} on ${other.machine} both use the volume ${name}`,
              )
            users.set(name, { machine: machine.id, pod: podName })
          }
        }
    },
  }
}

const homeOf = (state: State, name: string): string | null => {
  const spec = state.objects.get(`volume/${name}`)?.spec
  return spec?.type === 'volume' ? spec.node : null
}

/**
 * Derives the pod's local volumes from the spec, independently of what `apply` stored in the pod. Simulated workloads
 * have no namespace.
 */
const volumesOf = (state: State, { workload, slot, generation }: Pod): readonly string[] =>
  (templateOf(state, workload, generation)?.containers ?? []).flatMap(({ mounts = [] }) =>
    mounts.flatMap(({ source }) => {
      if (!('volume' in source)) return []
      const name = source.perSlot ? `${source.volume}-${workload}.${slot}` : source.volume
      const spec = state.objects.get(`volume/${name}`)?.spec
      return spec?.type === 'volume' && spec.shared ? [] : [name]
    }),
  )

/** Finds the pod template of a generation. During an update, a pod of the old generation may still be started. */
const templateOf = (state: State, name: string, generation: number): PodTemplate | undefined => {
  const workload = state.workloads.get(name)
  if (workload?.generation === generation) return workload.spec.pod
  return workload?.past.find(revision => revision.generation === generation)?.pod
}
