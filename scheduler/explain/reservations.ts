/** Describes the resources that are reserved for roles on a node. */
import type { Node } from '../model/node.ts'
import { amount, cores } from '../primitives/phrases.ts'
import { reservationsOf } from '../share/reservations.ts'
import type { State } from '../state/state.ts'

export const reservationSentences = (
  state: State,
  { id, name }: Pick<Node, 'id' | 'name'>,
): readonly string[] =>
  (reservationsOf(state).get(id)?.parts ?? [])
    .filter(({ cpuMillis, memoryBytes }) => cpuMillis > 0 || memoryBytes > 0)
    .map(
      ({ role, cpuMillis, memoryBytes }) =>
        `On ${name}, ${cores(cpuMillis)} CPU and ${amount(memoryBytes)} of memory are reserved for the role ${role}.`,
    )
