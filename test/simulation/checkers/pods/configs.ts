/**
 * Checks that a config change replaces pods: after convergence, up-to-date pods run with the config's current value.
 */
import type { PodId, State } from '../../../../scheduler/index.ts'
import { CONFIG } from '../../writes.ts'
import type { Check } from '../checker.ts'

export const configs: Check = fail => ({
  name: 'configs',
  atEnd(world) {
    const state = world.leader()?.node?.consensus.state()
    if (state === undefined) return
    const expected = valueIn(state)
    for (const machine of world.machines)
      for (const { run, state: container } of machine.host.containers()) {
        const { key, spec } = run
        const usesIt = spec.envFrom?.some(source => 'config' in source && source.config === CONFIG.name)
        if (container.state !== 'running' || !usesIt || !isUpToDate(state, key.pod)) continue
        const value = run.env[CONFIG.variable]
        if (value !== expected)
          fail(`${key.podName} on ${machine.id} runs with the value ${value}, and the config has ${expected}`)
      }
  },
})

const valueIn = ({ objects }: State): string | undefined => {
  const spec = objects.get(`config/${CONFIG.name}`)?.spec
  const value = spec?.type === 'config' ? spec.data[CONFIG.key] : undefined
  return value === undefined ? undefined : Buffer.from(value, 'base64').toString()
}

/**
 * Whether the pod should have the latest values. A failed update leaves old pods running, and batch pods are never
 * replaced.
 */
export const isUpToDate = ({ pods, workloads }: State, id: string): boolean => {
  const pod = pods.get(id as PodId)
  const workload = pod === undefined ? undefined : workloads.get(pod.workload)
  if (pod === undefined || workload === undefined || workload.spec.kind === 'batch') return false
  return [workload.generation, ...(workload.resumed ?? [])].includes(pod.generation)
}
