/**
 * Checks that a pod runs the exact images that the log named at its creation, on any node, and that image garbage
 * collection never removes an image that a local pod needs.
 */
import { imageOf } from '../../../../node/runtime/fake/images.ts'
import { isEnded, type Pod, revisionOf, type State } from '../../../../scheduler/index.ts'
import type { Machine } from '../../world/machine.ts'
import type { Check } from '../checker.ts'

export const images: Check = fail => {
  /** The expected image, by pod ID and container name. */
  const named = new Map<string, string>()

  const watchImageGc = (machine: Machine): void => {
    const { images: held } = machine.host
    if (held === null) return
    held.onRemoved = name => {
      const state = machine.node?.consensus.state()
      if (state === undefined) return
      const user = [...state.pods.values()].find(
        pod => pod.node === machine.id && isToRun(state, pod) && imagesOf(state, pod).includes(name),
      )
      if (user !== undefined)
        fail(`${machine.id} has removed ${name}, which ${user.workload}.${user.slot} (${user.state}) needs`)
    }
  }

  return {
    name: 'images',
    begin({ machines }) {
      for (const machine of machines) {
        watchImageGc(machine)
        machine.host.watchers.add({
          launching({ key, spec }) {
            const expected = named.get(`${key.pod}/${key.container}`)
            if (expected !== undefined && imageOf(spec) !== expected)
              fail(`${key.podName} on ${machine.id} runs ${imageOf(spec)}, and the log has ${expected}`)
          },
        })
      }
    },
    committed({ entry, request, state }) {
      if (request?.command.type !== 'plan/Apply') return
      for (const change of request.command.plan.changes) {
        const pod = change.type === 'start' ? state.pods.get(change.pod.id) : undefined
        if (pod?.createdIndex !== entry.index) continue
        for (const container of containersOf(state, pod))
          named.set(`${pod.id}/${container.name}`, imageOf(container))
      }
    },
  }
}

const containersOf = ({ workloads }: State, { workload, generation }: Pod) =>
  revisionOf(workloads.get(workload), generation)?.pod.containers ?? []

const imagesOf = (state: State, pod: Pod): readonly string[] => containersOf(state, pod).map(imageOf)

const isToRun = ({ workloads }: State, pod: Pod): boolean =>
  !isEnded(pod.state) && pod.desired === 'running' && workloads.get(pod.workload)?.stopped === false
