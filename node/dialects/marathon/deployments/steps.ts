/** Advances a deployment step by step. Pure: the deployer on the leader submits the resulting commands. */

import {
  type DeploymentAction,
  desiredSlots,
  isEnded,
  isReady,
  type ObjectRow,
  objectKey,
  podsOfWorkload,
  type State,
  type UntimedCommand,
  type Workload,
} from '../../../../scheduler/index.ts'

/** Returns the commands to apply as one transaction. Empty while the current step waits for pods. */
export const planNextStep = (
  state: State,
  { spec, modifiedIndex, manifests = {} }: ObjectRow,
): readonly UntimedCommand[] => {
  const { deployment } = spec
  if (deployment === undefined) return []
  const { steps, step, isCancelled } = deployment
  const current = steps[step] ?? []
  const remove = { type: 'object/Remove', key: objectKey(spec), checkIndex: modifiedIndex } as const
  if (isCancelled) return [...steps.slice(step).flatMap(each => resumed(state, each)), remove]
  if (!current.every(action => isFinished(state, action))) return resumed(state, current)
  const next = steps[step + 1]
  if (next === undefined) return [remove]
  const [dialect, text] = Object.entries(manifests)[0] ?? []
  const manifest = dialect === undefined || text === undefined ? {} : { manifest: { dialect, text } }
  const moved = { ...spec, deployment: { ...deployment, step: step + 1 } }
  return [
    { type: 'object/Put', spec: moved, checkIndex: modifiedIndex, ...manifest },
    ...resumed(state, next),
  ]
}

const resumed = (state: State, actions: readonly DeploymentAction[]): readonly UntimedCommand[] =>
  actions
    .filter(({ workload }) => state.workloads.get(workload)?.isPaused)
    .map(({ workload: name }) => ({ type: 'workload/Rollout', name, action: 'resume' }))

const isFinished = (state: State, { workload: name }: DeploymentAction): boolean => {
  const workload = state.workloads.get(name)
  const active = podsOfWorkload(state, name).filter(pod => !isEnded(pod.state))
  if (workload === undefined) return active.length === 0
  const { rollout, isPaused, pending, spec, stopped } = workload
  if (isPaused || rollout?.state === 'running' || rollout?.state === 'waiting') return false
  const ready = active.filter(pod => isReady(pod) && isCurrent(workload, pod.generation))
  if (ready.length !== active.length) return false
  return spec.kind === 'global'
    ? pending.length === 0 && (ready.length > 0 || stopped)
    : ready.length === desiredSlots(workload).length
}

const isCurrent = ({ generation, resumed = [] }: Workload, of: number): boolean =>
  of === generation || resumed.includes(of)
