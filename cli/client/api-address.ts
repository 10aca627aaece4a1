/** Where other programs than this one find the API. */
import type { NodeView } from '../../node/dialects/native/schema.ts'
import { type CommandContext, usage } from '../command.ts'
import { type Address, parseAddress } from './http.ts'

type ApiAddress = Extract<Address, { readonly host: string }>

/** The address that this command uses itself, or that of the node behind the unix socket. `who` needs it. */
export const apiAddressOf = async (
  { settings, client }: CommandContext,
  who: string,
): Promise<ApiAddress> => {
  const [first] = settings.connect.map(parseAddress).filter(address => address.type !== 'unix')
  if (first !== undefined) return first as ApiAddress
  const { node } = await client.status()
  const { apiAddress } = (await client.nodes()).find(({ name }) => name === node) ?? {}
  if (apiAddress) return parseAddress(`https://${apiAddress}`) as ApiAddress
  throw usage(`the API of ${node} is open on its unix socket only`, {
    why: `${who} needs an address`,
    try: 'tutti start --api 127.0.0.1:7700',
  })
}

/**
 * Names of the nodes that other machines cannot ask: their API is open on the unix socket only or, as by default, on their own loopback.
 * Then several nodes have the same address.
 */
export const namesOfClosed = (nodes: readonly NodeView[]): readonly string[] =>
  nodes
    .filter(
      node =>
        node.apiAddress === null ||
        nodes.some(other => other !== node && other.apiAddress === node.apiAddress),
    )
    .map(({ name }) => name)
