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

/** Observes by both versions, and expects the same of both. */
export const inBoth = (
  rule: string,
  look: (client: Client, version: Version) => Promise<unknown>,
  expected: unknown,
): Clause => ({
  rule,
  observe: async client => [await look(client, 'http1'), await look(client, 'http2')],
  expected: [expected, expected],
})

/** The first state of a request at the application that is none of `passing`. */
export const waitForState = async (
  ask: () => Promise<Response>,
  ...passing: readonly string[]
): Promise<string> => {
  let state = ''
  await waitFor(`a state after ${passing}`, async () => {
    state = (await ask()).body
    return !passing.includes(state)
  })
  return state
}
