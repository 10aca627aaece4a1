/**
 * Fetches the status that the prompt of `tutti shell` shows: which node serves the requests, and whether it is the
 * leader.
 */
import type { Client } from '../client/client.ts'
import { escapeLine } from '../output/escape.ts'

export type PromptStatus = {
  readonly node: string | null
  readonly isLeader: boolean
  readonly cluster: string | null
}

/**
 * Never throws. If the node does not respond, the status has only the name that the user has chosen with `.on`, if any.
 */
export const fetchPromptStatus = async (client: Client, chosen: string | null): Promise<PromptStatus> => {
  try {
    const status = await client.status()
    return {
      node: escapeLine(status.node),
      isLeader: status.leader === status.node,
      cluster: escapeLine(status.cluster),
    }
  } catch {
    return { node: chosen, isLeader: false, cluster: null }
  }
}
