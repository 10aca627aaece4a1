/**
 * Checks the order of containers in a pod. A container starts only after the preceding init containers have succeeded.
 * A restart affects no other container: a container without a health check that the agent has stopped never starts
 * again in the same pod.
 */
import { type ContainerSpec, type PodId, revisionOf } from '../../../../scheduler/index.ts'
import type { Machine } from '../../world/machine.ts'
import type { Check } from '../checker.ts'

export const containerOrder: Check = fail => ({
  name: 'container-order',
  begin({ machines }) {
    for (const machine of machines) {
      const started = new Set<string>()
      /**
       * Stopped containers, each with the daemon run that stopped it. A later run may restart the container, because it
       * cannot know of a stop that never reached the log.
       */
      const stopped = new Map<string, Machine['node']>()
      machine.host.watchers.add({
        launching({ key, spec }) {
          const name = `${key.podName}/${key.container}`
          if (stopped.get(`${ownerOf(machine, key.pod as PodId)}/${key.container}`) === machine.node)
            fail(`${name} on ${machine.id} was healthy, was stopped, and starts again`)
          const unready = containersBefore(machine, key.pod as PodId, spec).find(before => {
            const state = machine.host.find({ ...key, container: before })?.state
            // The init container was already removed if the pod terminates during this start.
            if (state === undefined) return !started.has(`${key.pod}/${before}`)
            return state.state !== 'exited' || state.exitCode !== 0
          })
          started.add(`${key.pod}/${key.container}`)
          if (unready !== undefined) fail(`${name} on ${machine.id} starts before ${unready} has succeeded`)
        },
        // After a power cut, a pod whose termination was never reported starts from scratch.
        crashed() {
          started.clear()
          stopped.clear()
        },
        halting({ run: { key, spec } }) {
          if (spec.health === null)
            stopped.set(`${ownerOf(machine, key.pod as PodId)}/${key.container}`, machine.node)
        },
      })
    }
  },
})

/** Returns the pod that owns the containers now. With `keepContainers`, they pass from one pod to the next. */
const ownerOf = ({ node }: Machine, first: PodId): PodId => {
  const pods = [...(node?.consensus.state().pods.values() ?? [])]
  return pods.findLast(({ resumes }) => resumes === first)?.id ?? first
}

/**
 * Lists the init containers that must complete before `spec` starts. Empty if the node no longer has the pod's
 * template, in which case the pod is about to be terminated.
 */
const containersBefore = ({ node }: Machine, id: PodId, spec: ContainerSpec): readonly string[] => {
  const state = node?.consensus.state()
  const pod = state?.pods.get(id)
  const workload = pod === undefined ? undefined : state?.workloads.get(pod.workload)
  // The workload may have been replaced by a new one with the same name.
  if (pod === undefined || workload === undefined || workload.createdIndex > pod.createdIndex) return []
  const containers = revisionOf(workload, pod.generation)?.pod.containers ?? []
  const own = containers.findIndex(({ name }) => name === spec.name)
  const position = spec.role === undefined ? containers.length : own
  return containers.flatMap(({ name, role }, at) => (role === 'init' && at < position ? [name] : []))
}
