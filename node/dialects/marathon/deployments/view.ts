/** Reads the running ("open") deployments from the state, and renders them for clients. Pure. */

import type { ClusterObject, Deployment, DeploymentAction, State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { appOfWorkload } from '../names.ts'
import { DEPLOYMENT_KIND, type DeploymentRecord } from './kind.ts'

export type OpenDeployment = DeploymentRecord & {
  readonly id: string
  readonly names: readonly string[]
  readonly deployment: Deployment
}

const ACTIONS: Readonly<Record<DeploymentAction['action'], string>> = {
  start: 'Start',
  stop: 'Stop',
  scale: 'Scale',
  restart: 'Restart',
}

export const openDeployment = (row: ClusterObject): OpenDeployment | null => {
  if (!DEPLOYMENT_KIND.is(row)) return null
  const { deployment } = row.spec
  const record = DEPLOYMENT_KIND.documentOf(row)
  if (deployment === undefined || record === undefined) return null
  const names = deployment.steps.flat().map(({ workload }) => workload)
  return { ...record, id: row.spec.name.replace(/^.*\//, ''), names, deployment }
}

export const openDeployments = (state: Pick<State, 'objects'>): readonly OpenDeployment[] =>
  DEPLOYMENT_KIND.list(state).flatMap(row => openDeployment(row) ?? [])

const actionsOf = (
  { ids, pods }: OpenDeployment,
  { workloads }: Pick<State, 'workloads'>,
  actions: readonly DeploymentAction[],
): readonly JsonMap[] =>
  actions.map(({ workload, action }) => {
    const row = workloads.get(workload)
    const id = ids[workload] ?? (row ? appOfWorkload(row) : `/${workload}`)
    return pods.includes(workload)
      ? { action: `${ACTIONS[action]}Pod`, pod: id }
      : { action: `${ACTIONS[action]}Application`, app: id }
  })

/** The deployment plan in the format of the `deployment_info` event. */
export const planOf = (state: Pick<State, 'workloads'>, open: OpenDeployment): JsonMap => ({
  id: open.id,
  version: open.version,
  original: { id: '/', apps: [], groups: [], dependencies: [], version: open.version },
  target: { id: '/', apps: [], groups: [], dependencies: [], version: open.version },
  steps: open.deployment.steps.map(step => ({ actions: actionsOf(open, state, step) })),
})

export const currentStepOf = (state: Pick<State, 'workloads'>, open: OpenDeployment): JsonMap => ({
  actions: actionsOf(open, state, open.deployment.steps[open.deployment.step] ?? []),
})

export const viewDeployment = (state: Pick<State, 'workloads'>, open: OpenDeployment): JsonMap => {
  const { steps, step } = open.deployment
  const idsOf = (names: readonly string[]) => [...new Set(names)].map(name => open.ids[name] ?? `/${name}`)
  const { actions } = currentStepOf(state, open) as { readonly actions: readonly JsonMap[] }
  return {
    id: open.id,
    version: open.version,
    affectedApps: idsOf(open.names.filter(name => !open.pods.includes(name))),
    affectedPods: idsOf(open.pods),
    steps: steps.map(each => ({ actions: actionsOf(open, state, each) })),
    currentActions: actions.map(action => ({ ...action, readinessCheckResults: [] })),
    currentStep: step + 1,
    totalSteps: steps.length,
  }
}
