/** The part of the CLI's client that the readers use, over the browser's requests. */
import { type ErrorCode, Failure } from '../../../node/diagnostics/errors.ts'
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import type { ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import type { PlacementClient } from '../../compose/place.ts'
import { get, type Query, Refusal, write } from '../api/request.ts'

/** The readers recognise errors by the class Failure. */
const asFailure = (thrown: unknown): never => {
  if (!(thrown instanceof Refusal)) throw thrown
  const { code, message, why, hint } = thrown
  throw new Failure(code as ErrorCode, { message, ...(why && { why }), ...(hint && { try: hint }) })
}

/** A linearizable read, because a plan must not be based on a stale replica. */
export const fetchLatest = <Item>(path: string, query: Query = {}): Promise<readonly Item[]> =>
  get<Item>(path, { ...query, consistency: 'linear' }).catch(asFailure)

export const post = (path: string, body: unknown) =>
  write(crypto.randomUUID(), 'POST', path, body).catch(asFailure)

export const client: PlacementClient = {
  apply: request => post('workloads', request),
  config: async (kind, name) =>
    (await fetchLatest<ConfigView>(`${kind}s/${encodeURIComponent(name)}`))[0] as ConfigView,
  pods: ({ workload, all } = {}) => fetchLatest<PodView>('pods', { workload, all: all ? 1 : null }),
}
