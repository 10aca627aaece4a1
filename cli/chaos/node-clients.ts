/** A direct client for each node, because the node that the CLI is connected to may be the one with the fault. */
import { isLoopback } from '../../scheduler/index.ts'
import { unexposedNodes } from '../client/api-address.ts'
import { Client } from '../client/client.ts'
import { parseAddress } from '../client/http.ts'
import { type CommandContext, usage } from '../command.ts'

export type NodeClient = { readonly name: string; readonly client: Client }

/** Extra token lifetime for the final checks after the run. */
const TOKEN_MARGIN_MS = 600_000

/** Creates a client for each live node, with a temporary admin token that outlasts the run. */
export const connectAll = async (
  { client, signal }: CommandContext,
  forMs: number,
): Promise<readonly NodeClient[]> => {
  const nodes = (await client.nodes()).filter(({ state }) => state === 'alive')
  const closed = unexposedNodes(nodes)
  if (closed.length > 0)
    throw usage(`the API of ${closed.join(', ')} is not reachable from other machines`, {
      why: 'the checker needs all nodes, because any of them may fail',
      try: 'tutti start --api HOST:7700',
    })
  const { token } = await client.createToken({
    kind: 'api',
    role: 'admin',
    name: 'chaos',
    ttlMs: forMs + TOKEN_MARGIN_MS,
  })
  return nodes.map(({ name, apiAddress }) => {
    const address = parseAddress(`https://${apiAddress}`)
    const scheme = address.type !== 'unix' && isLoopback(address.host) ? 'http' : 'https'
    const target = { addresses: [`${scheme}://${apiAddress}`], token }
    return { name, client: new Client({ target, node: null, signal }) }
  })
}

/**
 * Tries the nodes in order and returns the first response, or null. Each attempt times out after `withinMs`, because a
 * faulty node may hang.
 */
export const firstResponse = async <Result>(
  nodes: readonly NodeClient[],
  withinMs: number,
  request: (client: Client) => Promise<Result>,
): Promise<Result | null> => {
  for (const { client } of nodes) {
    const response = await request(client.with({ signal: AbortSignal.timeout(withinMs) })).catch(() => null)
    if (response !== null) return response
  }
  return null
}
