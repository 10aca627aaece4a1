/**
 * Checks state machine safety: at the same index, all nodes have the same state, and each command has the same outcome.
 */
import { isDeepStrictEqual } from 'node:util'
import { fingerprintOf } from '../fingerprint.ts'
import type { History } from '../history.ts'
import type { Check } from './checker.ts'

/** The whole state is compared every `STRIDE` entries. Outcomes are compared at each entry. */
const STRIDE = 16

export const stateMachineSafety =
  (history: History): Check =>
  fail => {
    const fingerprints = new Map<number, { readonly fingerprint: string; readonly by: string }>()
    /** The last applied index, per machine and daemon run. */
    const seen = new Map<string, number>()
    return {
      name: 'state-machine-safety',
      applied({ machine, life, state: replica, entries }) {
        const { index } = replica
        const key = `${machine.id} ${life}`
        const before = seen.get(key)
        seen.set(key, index)
        if (before !== undefined && before > index)
          fail(`${machine.id} went back from entry ${before} to ${index}`)
        for (const entry of entries) {
          const requestId = history.requestIdAt(entry.index)
          if (requestId === undefined) continue
          const mine = replica.requests.get(requestId)
          const reference = history.state.requests.get(requestId)
          if (!isDeepStrictEqual(mine, reference))
            fail(
              `${machine.id} has ${JSON.stringify(mine)} as the outcome of entry ${entry.index}, not ${JSON.stringify(reference)}`,
            )
        }
        const isNew = before === undefined || index > before + entries.length
        if (index % STRIDE !== 0 && !isNew) return
        if (!fingerprints.has(index) && history.state.index === index)
          fingerprints.set(index, { fingerprint: fingerprintOf(history.state), by: 'the reference' })
        const fingerprint = fingerprintOf(replica)
        const other = fingerprints.get(index)
        if (other === undefined) fingerprints.set(index, { fingerprint, by: machine.id })
        else if (other.fingerprint !== fingerprint)
          fail(`at entry ${index} the state of ${machine.id} differs from that of ${other.by}`)
      },
      atEnd(world) {
        const digests = new Map(
          world.machines.flatMap(({ id, node }) => (node === null ? [] : [[node.consensus.digest(), id]])),
        )
        if (digests.size > 1) fail(`the states differ at the end: ${[...digests.values()].join(', ')}`)
      },
    }
  }
