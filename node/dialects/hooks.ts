/**
 * What the dialects contribute outside the API: actors on the leader, and variables and files in pods. `assemble.ts` passes the hooks to the
 * controller and the agent. Every node loads these modules at its start, so they must not import routes or translations.
 */
import type { PodHooks } from '../agent/assignments/pod-hooks.ts'
import type { LeaderHooks } from '../control/controller.actor.ts'
import { linkVariables } from './docker/containers/link-variables.ts'
import { readSwarmTimes } from './docker/swarm/services/image-check.ts'
import { type IssueCredentials, serviceAccountHooks } from './kubernetes/kinds/pod-spec/service-account.ts'
import { serviceVariables } from './kubernetes/kinds/pod-spec/service-variables.ts'
import { type DeployerDeps, deployerActor } from './marathon/deployments/deployer.actor.ts'
import { marathonVariables } from './marathon/variables.ts'
import { type FrameworksDeps, frameworksActor } from './mesos/scheduler/frameworks.actor.ts'

type HookDeps = DeployerDeps & FrameworksDeps & { readonly issueCredentials: IssueCredentials }

/** The order matters: the variables of a later entry override those of an earlier one. */
export const createDialectHooks = (deps: HookDeps): readonly (PodHooks & LeaderHooks)[] => [
  { variables: serviceVariables },
  serviceAccountHooks(deps.issueCredentials),
  { variables: linkVariables, imageCheckTimes: readSwarmTimes },
  { variables: marathonVariables, leaderActors: { deployer: () => deployerActor(deps) } },
  { leaderActors: { frameworks: () => frameworksActor(deps) } },
]
