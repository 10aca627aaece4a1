/** One rule of the HTTP contract, and how it is observed. */
import { Client, type Front, type Response, waitFor } from './client.ts'

export type Clause = {
  readonly rule: string
  observe(client: Client, host: string): Promise<unknown>
  readonly expected: unknown
}

export const observe = async (clause: Clause, front: Front): Promise<unknown> => {
  const client = new Client(front)
  try {
    return await clause.observe(client, front.host)
  } finally {
    client.close()
  }
}

type Version = 'http1' | 'http2'

/** A clause that is observed over HTTP/1.1 and HTTP/2, and expects the same result from both. */
export const inBoth = (
  rule: string,
  probe: (client: Client, version: Version) => Promise<unknown>,
  expected: unknown,
): Clause => ({
  rule,
  observe: async client => [await probe(client, 'http1'), await probe(client, 'http2')],
  expected: [expected, expected],
})

/** Polls the backend's state of a request, and returns the first state that is not in `passing`. */
export const waitForState = async (
  fetchState: () => Promise<Response>,
  ...passing: readonly string[]
): Promise<string> => {
  let state = ''
  await waitFor(`a state after ${passing}`, async () => {
    state = (await fetchState()).body
    return !passing.includes(state)
  })
  return state
}
