/**
 * Checks that each acknowledged write is applied exactly once, and stays in every later state with the outcome that the
 * client got.
 */
import type { Acknowledged, Check } from './checker.ts'

export const acknowledged: Check = fail => {
  const writes: Acknowledged[] = []
  const byRequest = new Map<string, Acknowledged>()
  /** The number of writes already verified, per machine and daemon run. */
  const found = new Map<string, number>()

  return {
    name: 'acknowledged',
    acknowledged(write) {
      const before = byRequest.get(write.requestId)
      if (before !== undefined && before.outcome.index !== write.outcome.index)
        fail(
          `${write.requestId} was acknowledged at entry ${before.outcome.index} and at ${write.outcome.index}`,
        )
      if (before !== undefined) return
      byRequest.set(write.requestId, write)
      writes.push(write)
    },
    applied({ machine, life, state }) {
      const key = `${machine.id} ${life}`
      let count = found.get(key) ?? 0
      for (let write = writes[count]; write !== undefined; write = writes[++count]) {
        if (write.outcome.index > state.index) break
        const outcome = state.requests.get(write.requestId)
        if (outcome?.index !== write.outcome.index || outcome.ok !== write.outcome.ok)
          fail(
            `${machine.id} at entry ${state.index} has ${JSON.stringify(outcome)} for ${write.requestId}, but the client got ${JSON.stringify(write.outcome)}`,
          )
      }
      found.set(key, count)
    },
    atEnd(world) {
      for (const { id, node } of world.machines)
        for (const { requestId, outcome } of writes) {
          const stored = node?.consensus.state().requests.get(requestId)
          if (stored?.index !== outcome.index)
            fail(`${id} has lost ${requestId}, which was acknowledged at entry ${outcome.index}`)
        }
    },
  }
}
