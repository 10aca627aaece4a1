/**
 * A container gets the secret as it was when its pod was made, or a newer value. When all is calm, pods that are up to date have the
 * present one. No entry of the log has a value in plain: the rows of the state, its events and its views are made from the entries.
 */
import type { ContainerRun } from '../../../../node/runtime/runtime.ts'
import type { ObjectSpec, State } from '../../../../scheduler/index.ts'
import { contains, encodingsOf } from '../../../harness/find-value.ts'
import { SECRET, SECRET_MARK } from '../../writes/secrets.ts'
import type { Check } from '../checker.ts'
import { isUpToDate } from './configs.ts'

const FORMS = encodingsOf(SECRET_MARK)

export const secrets: Check = fail => {
  /** The numbers of the values, oldest first. */
  const order: number[] = []
  /** By pod id: how many values there were when it was made. */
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
              fail(`${podName} on ${machine.id} gets value ${number}, and was made with ${order[count - 1]}`)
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
      const wanted = state === undefined ? null : presentNumber(state)
      if (state === undefined || wanted === null) return
      for (const machine of world.machines)
        for (const { run, state: container } of machine.host.containers()) {
          if (container.state !== 'running' || !usesSecret(run) || !isUpToDate(state, run.key.pod)) continue
          const number = numberGiven(run)
          if (number !== wanted)
            fail(
              `${run.key.podName} on ${machine.id} has value ${number} of the secret, and ${wanted} is set`,
            )
        }
    },
  }
}

const usesSecret = ({ spec }: ContainerRun): boolean =>
  spec.envFrom?.some(source => 'config' in source && source.config === SECRET.name) === true

/** 0: it got none. */
const numberGiven = ({ secretEnv }: ContainerRun): number =>
  Number(secretEnv?.[SECRET.variable]?.slice(SECRET_MARK.length + 1) ?? 0)

const numberOf = (spec: ObjectSpec | undefined): number | null =>
  spec?.type === 'config' && spec.name === SECRET.name ? Number(spec.labels?.number) : null

const presentNumber = ({ objects }: State): number | null =>
  numberOf(objects.get(`config/${SECRET.name}`)?.spec)
