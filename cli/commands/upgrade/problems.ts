/** What is wrong with a cluster, as one of its nodes sees it, so that two moments can be compared. */
import type { PodView } from '../../../node/dialects/native/schema.ts'
import type { Client } from '../../client/client.ts'

/** Sentences by what they are about. */
export type Problems = ReadonlyMap<string, string>

const isWell = ({ state, health }: PodView): boolean =>
  state === 'succeeded' || (state === 'running' && (health === 'healthy' || health === 'none'))

/** Of the nodes and their machines. */
export const clusterProblems = async (client: Client): Promise<Problems> => {
  const [checks, nodes] = await Promise.all([client.doctor(), client.nodes()])
  return new Map([
    ...checks
      .filter(({ state }) => state === 'failure')
      .map(({ check, text }) => [`check ${check}`, `${check}: ${text}`] as const),
    ...nodes
      .filter(
        ({ state, podsKeptMs = null }) => (state !== 'alive' && state !== 'left') || podsKeptMs !== null,
      )
      .map(
        ({ name, state }) => [`node ${name}`, `${name} is ${state === 'alive' ? 'stopped' : state}`] as const,
      ),
  ])
}

/** A pod that is being replaced is well while one of the two is. */
export const podProblems = async (client: Client): Promise<Problems> => {
  const pods = await client.pods()
  const well = new Set(pods.filter(isWell).map(({ name }) => name))
  return new Map(
    pods
      .filter(({ name }) => !well.has(name))
      .map(({ name, state, health, reason }) => [
        `pod ${name}`,
        `${name} is ${health === 'unhealthy' ? health : state}${reason === null ? '' : `: ${reason}`}`,
      ]),
  )
}

/** The sentences about what was well before. */
export const worsened = (before: Problems, after: Problems): readonly string[] =>
  [...after].filter(([subject]) => !before.has(subject)).map(([, text]) => text)
