/**
 * Checks election safety. Each term has at most one leader, elected by a majority of the voters in its own log (in
 * joint consensus, of both sets). No node votes for two candidates in one term, even after a restart.
 */
import type { Check } from './checker.ts'
import { configurationOn, isMajority } from './holdings.ts'

export const electionSafety: Check = fail => {
  const leaders = new Map<number, string>()
  const votes = new Map<string, string>()
  /** The nodes that granted their vote, by candidate and term. */
  const voters = new Map<string, string[]>()
  return {
    name: 'election-safety',
    elected(machine, term) {
      const other = leaders.get(term)
      if (other !== undefined && other !== machine.id)
        fail(`${other} and ${machine.id} were both elected in term ${term}`)
      leaders.set(term, machine.id)
      const granted = new Set([machine.id as string, ...(voters.get(`${machine.id} ${term}`) ?? [])])
      // The candidate's own vote and all earlier writes are durable.
      const configuration = configurationOn(machine)
      if (configuration !== null && !isMajority(configuration, granted))
        fail(
          `${machine.id} was elected in term ${term} by ${[...granted].join(' ')} alone, of ${configuration.voters.join(' ')} and ${configuration.votersOutgoing.join(' ') || 'nobody else'}`,
        )
    },
    voted({ machine, term, to }) {
      const key = `${machine.id} ${term}`
      const other = votes.get(key)
      if (other !== undefined && other !== to)
        fail(`${machine.id} voted for ${other} and for ${to} in term ${term}`)
      votes.set(key, to)
      voters.set(`${to} ${term}`, [...(voters.get(`${to} ${term}`) ?? []), machine.id])
    },
  }
}
