/**
 * Checks secrets. A container gets the value from its pod's creation, or a newer one. After convergence, up-to-date
 * pods have the current value. No log entry contains a plaintext value; this also covers the state, events and views,
 * which derive from the log.
 */
import type { ContainerRun } from '../../../../node/runtime/runtime.ts'
import type { ObjectSpec, State } from '../../../../scheduler/index.ts'
import { contains, encodingsOf } from '../../../harness/find-value.ts'
import { SECRET, SECRET_MARK } from '../../writes/secrets.ts'
import type { Check } from '../checker.ts'
import { isUpToDate } from './configs.ts'

const FORMS = encodingsOf(SECRET_MARK)

export const secrets: Check = fail => {
  /** The sequence numbers of the secret's values, oldest first. */
  const order: number[] = []
  /** How many values existed when each pod was created, by pod ID. */
  const countAtStart = new Map<string, number>()
  return {
    name: 'secrets',
    begin({ machines }) {
      for (const machine of machines)
        machine.host.watchers.add({
          launching(run) {
            const { podName, pod } = run.key
            const { secretEnv, ...seen } = run
            if (JSON.stringify(seen).includes(SECRET_MARK))
              fail(`the description of ${podName} on ${machine.id} has the value of the secret`)
            const count = countAtStart.get(pod) ?? 0
            const number = numberGiven(run)
            if (usesSecret(run) && order.indexOf(number) + 1 < count)
              fail(
                `${podName} on ${machine.id} gets value ${number}, but was created after value ${order[count - 1]}`,
              )
          },
        })
    },
    committed({ entry, request, outcome, state }) {
      if (entry.type === 'normal' && contains(Buffer.from(entry.data), FORMS))
        fail(`entry ${entry.index} (${request?.command.type}) has the value of the secret`)
      if (request?.command.type === 'object/Put' && outcome?.ok === true) {
        const number = numberOf(request.command.spec)
        if (number !== null && !order.includes(number)) order.push(number)
      }
      if (request?.command.type !== 'plan/Apply' || order.length === 0) return
      for (const change of request.command.plan.changes)
        if (change.type === 'start' && state.pods.get(change.pod.id)?.createdIndex === entry.index)
          countAtStart.set(change.pod.id, order.length)
    },
    atEnd(world) {
      const state = world.leader()?.node?.consensus.state()
      const expected = state === undefined ? null : currentNumber(state)
      if (state === undefined || expected === null) return
      for (const machine of world.machines)
        for (const { run, state: container } of machine.host.containers()) {
          if (container.state !== 'running' || !usesSecret(run) || !isUpToDate(state, run.key.pod)) continue
          const number = numberGiven(run)
          if (number !== expected)
            fail(
              `${run.key.podName} on ${machine.id} has value ${number} of the secret, and ${expected} is set`,
            )
        }
    },
  }
}

const usesSecret = ({ spec }: ContainerRun): boolean =>
  spec.envFrom?.some(source => 'config' in source && source.config === SECRET.name) === true

/** Returns the sequence number of the value that a container got, or 0 if it got none. */
const numberGiven = ({ secretEnv }: ContainerRun): number =>
  Number(secretEnv?.[SECRET.variable]?.slice(SECRET_MARK.length + 1) ?? 0)

const numberOf = (spec: ObjectSpec | undefined): number | null =>
  spec?.type === 'config' && spec.name === SECRET.name ? Number(spec.labels?.number) : null

const currentNumber = ({ objects }: State): number | null =>
  numberOf(objects.get(`config/${SECRET.name}`)?.spec)
