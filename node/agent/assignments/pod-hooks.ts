/** The interface by which a dialect adds to the containers that the agent starts. */
import type { ContainerSpec, HealthTimes, State, Workload } from '../../../scheduler/index.ts'
import type { RunMount } from '../../runtime/pod-sandbox.ts'
import type { RunSource } from './assignments.ts'

type ContainerHook<Result> = (source: RunSource, spec: ContainerSpec, state: State) => Result

/**
 * The agent calls the hooks for the pods of all dialects, so each hook must recognize its own pods. Container hooks run before each start
 * of a container. A result that changes later does not restart the container.
 */
export type PodHooks = {
  /** Environment variables. Later hooks override earlier ones, and Tutti's own variables and those of the spec override all hooks. */
  readonly variables?: ContainerHook<Readonly<Record<string, string>>>
  /** Appended to the mounts of the spec. */
  readonly mounts?: ContainerHook<readonly RunMount[]>
  /** Returns why the container must wait, or null if it may start. */
  readonly findMissing?: ContainerHook<string | null>
  /** Returns the times with which the image's HEALTHCHECK runs, or null if this dialect does not request it. A failure restarts the container. */
  readonly imageCheckTimes?: (version: Pick<Workload, 'spec' | 'manifests'>) => HealthTimes | null
}
