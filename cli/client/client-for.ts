/** Creates an API client from the settings (addresses, token, CA certificate). */
import type { Settings } from '../command.ts'
import { readSecret } from '../settings.ts'
import { Client } from './client.ts'
import type { Target } from './http.ts'
import type { ClientOptions } from './requester.ts'

/** Reads the token only if one of the addresses is not a unix socket. */
export const targetFor = ({ connect, token, authority }: Settings): Target => {
  const isLocal = connect.every(address => address.startsWith('unix:') || address.startsWith('/'))
  return { addresses: connect, token: isLocal || token === null ? null : readSecret(token), authority }
}

export const clientFor = (settings: Settings, options: Omit<ClientOptions, 'target'>): Client =>
  new Client({ target: targetFor(settings), ...options })
