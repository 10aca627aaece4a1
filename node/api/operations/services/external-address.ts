/** Validates the addresses outside the cluster to which a service may route. */
import { isIPv4 } from 'node:net'
import { type ClusterNetwork, isInRange } from '../../../../scheduler/index.ts'
import { invalidField } from '../../../diagnostics/errors.ts'

type Address = { readonly address: string; readonly port: number }

/** Parses an address such as `10.0.0.5:5432`. Throws E_INVALID. */
export const parseExternalAddress = (text: string, network: ClusterNetwork | undefined): Address => {
  const [, address = '', port = ''] = /^([^:]+):(\d{1,5})$/.exec(text) ?? []
  const number = Number(port)
  if (address === '' || number < 1 || number > 65_535)
    throw invalidField('to', `to must be ADDRESS:PORT such as 10.0.0.5:5432, got "${text.slice(0, 100)}"`)
  if (!isIPv4(address))
    throw invalidField('to', `${address.slice(0, 100)} is not an IPv4 address; for a hostname, use --alias`)
  if (isInRange(address, '127.0.0.0/8'))
    throw invalidField('to', `${address} is a loopback address, so a service cannot route to it`)
  if (network !== undefined && [network.pods, network.services].some(range => isInRange(address, range)))
    throw invalidField('to', `${address} is in a range of the cluster's own network`)
  return { address, port: number }
}
