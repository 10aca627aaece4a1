/**
 * Docker-style standalone containers (`keepContainers`) that are started, stopped, restarted and renamed at random.
 * Each must resume on the node that has its file system.
 */
import { type PodId, podsOfWorkload, type State, type WorkloadSpec } from '../../../scheduler/index.ts'
import type { Prng } from '../../harness/prng.ts'
import type { Check } from '../checkers/checker.ts'
import { type Scenario, web } from '../scenario.ts'

const specOf = (name: string): WorkloadSpec => {
  const { pod, ...spec } = web(1, 'registry/plain:1')
  return { ...spec, name, pod: { ...pod, keepContainers: true } }
}

/**
 * Returns the pod whose containers the new pod `before` must resume. Null if the previous pod is lost, or its node is
 * dead or drained.
 */
const homeOf = (state: State, workload: string, before: PodId): PodId | null => {
  const pods = podsOfWorkload(state, workload)
  const last = pods[pods.findIndex(({ id }) => id === before) - 1]
  const node = last && state.nodes.get(last.node)
  return last && last.state !== 'lost' && node?.state === 'alive' && node.schedulable
    ? (last.resumes ?? last.id)
    : null
}

/** Checks that a container loses its file system only when its node is dead or drained. */
export const keepsFiles: Check = fail => ({
  name: 'kept containers',
  committed({ entry, request, state }) {
    if (request?.command.type !== 'plan/Apply') return
    for (const change of request.command.plan.changes) {
      const pod = change.type === 'start' ? state.pods.get(change.pod.id) : undefined
      if (pod === undefined || !state.workloads.get(pod.workload)?.spec.pod.keepContainers) continue
      const home = homeOf(state, pod.workload, pod.id)
      if (home !== null && pod.resumes !== home)
        fail(`entry ${entry.index} starts ${pod.workload} without the files of ${home}`)
    }
  },
})

type Submit = (command: object) => Promise<void>

export class PlainContainers {
  readonly #rng: Prng
  readonly #submit: Submit
  /** Whether each container should be running, by name. */
  readonly #desired = new Map<string, boolean>()
  #renamedCount = 0

  constructor(rng: Prng, submit: Submit) {
    this.#rng = rng
    this.#submit = submit
  }

  async create(): Promise<void> {
    for (const name of ['db', 'cache']) {
      await this.#submit({ type: 'workload/Apply', spec: specOf(name), checkIndex: null, stopped: true })
      this.#desired.set(name, false)
    }
  }

  async act(): Promise<void> {
    const name = this.#rng.pick([...this.#desired.keys()])
    const type = this.#rng.pick(['workload/Restart', 'workload/Restart', 'workload/Stop', 'workload/Rename'])
    if (type !== 'workload/Rename') {
      await this.#submit({ type, name })
      this.#desired.set(name, type === 'workload/Restart')
      return
    }
    const to = `plain-${++this.#renamedCount}`
    await this.#submit({ type, name, to })
    this.#desired.set(to, this.#desired.get(name)!)
    this.#desired.delete(name)
  }

  findMismatch({ world }: Scenario): string | null {
    const running = world.machines.flatMap(({ host }) =>
      host.containers().filter(({ state, run }) => state.state === 'running' && isPlain(run.spec.image)),
    )
    const expected = [...this.#desired.values()].filter(isOn => isOn).length
    return running.length === expected ? null : `${running.length} plain containers run, expected ${expected}`
  }
}

export const isPlain = (image: string | null): boolean => image === 'registry/plain:1'
