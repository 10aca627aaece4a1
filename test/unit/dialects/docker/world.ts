/** A small cluster whose pods have realistic ids, and whose nodes report container statuses. */
import { type ClientApi, clientApiOf } from '../../../../node/dialects/docker/protocol/versions.ts'
import { type ContainerStatus, type Plan, type Pod, type PodId, plan } from '../../../../scheduler/index.ts'
import { World } from '../../scheduler/fixtures.ts'

/** A caller that is not restricted to a namespace. */
export const UNSCOPED = { namespace: null }

/** Returns a client of this API version. */
export const clientOf = (version: string): ClientApi => clientApiOf({ path: `/v${version}/info` })

export class DockerWorld extends World {
  #count = 0

  override nextPlan(): Plan | null {
    // The short ids that `docker ps` shows must differ, as random ids would.
    const podId = (): PodId => (++this.#count * 0x1357).toString(16).padStart(5, '0').repeat(4) as PodId
    return plan(this.state, { nowMs: this.nowMs, seed: this.seed, podId })
  }

  /** Reports every container of the pod as running. */
  run(pod: Pod, facts: Partial<ContainerStatus> = {}): this {
    return this.report(pod, { state: 'running', health: 'none', containers: this.#statuses(pod, facts) })
  }

  end(pod: Pod, exitCode: number): this {
    const containers = this.#statuses(pod, { state: 'exited', exitCode })
    return this.report(pod, { state: exitCode === 0 ? 'succeeded' : 'failed', containers })
  }

  #statuses(pod: Pod, facts: Partial<ContainerStatus>): readonly ContainerStatus[] {
    const specs = this.state.workloads.get(pod.workload)?.spec.pod.containers ?? []
    return specs.map(({ name, image }) => ({
      name,
      image,
      runtimeId: `${name}-of-${pod.id}`,
      state: 'running',
      exitCode: null,
      ...facts,
    }))
  }
}
