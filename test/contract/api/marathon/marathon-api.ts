/** Starts an in-process node, with shorthands for calling its Marathon and Chronos routes. */
import * as assert from 'uvu/assert'
import type { ApiDeps } from '../../../../node/api/deps.ts'
import type { TokenRequest } from '../../../../node/dialects/native/schema/access.ts'
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { bearer, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../../harness/api/client.ts'

export type Call = (method: string, path: string, body?: unknown) => Promise<ApiResponse>

export const expectStatus = (response: ApiResponse, status: number): ApiResponse => {
  assert.is(response.status, status, response.text.slice(0, 500))
  return response
}

export const startMarathon = async (changes: Partial<ApiDeps> = {}) => {
  const { world, local, remote, consensus, tokenFor } = await startApiCluster(['ash'], changes)
  const { state } = world.log
  const admin: Call = (method, path, body) => ask(local, path, { method, body })
  return {
    world,
    state,
    consensus,
    admin,
    /** Returns a client with the operator role, by default without extra permissions. */
    async operator(token: Partial<TokenRequest> = {}): Promise<Call> {
      const { headers } = bearer(await tokenFor('operator', token))
      const json = { ...headers, 'content-type': 'application/json' }
      return (method, path, body) => ask(remote, path, { method, body, headers: json })
    },
    /** Sends `force`, because no leader runs here to finish deployments. */
    put: async (path: string, body: unknown): Promise<ApiResponse> => {
      const response = await admin('PUT', `${path}?force=true`, body)
      assert.ok(response.status < 300, response.text)
      return response
    },
    names: (): readonly string[] => [...state.workloads.keys()].sort(),
    specOf: (name: string): WorkloadSpec => state.workloads.get(name)!.spec,
  }
}
