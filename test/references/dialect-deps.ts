/** The dependencies of a dialect on a fake node, from which the generator reads routes and metrics. It opens no socket. */
import type { DialectDeps, DialectFactory } from '../../node/api/dialect.ts'
import { nativeDialect } from '../../node/dialects/native/native.ts'
import { createApi } from '../../node/lifecycle/create-api.ts'
import { apiWorld } from '../harness/api/world.ts'

export const createDialectDeps = (role: 'leader' | 'follower'): DialectDeps => {
  const nodeDeps = apiWorld(['ash']).deps('ash')
  nodeDeps.consensus.pretend({ role })
  const seen: DialectDeps[] = []
  const record: DialectFactory = deps => {
    seen.push(deps)
    return nativeDialect(deps)
  }
  createApi({ socketPath: 'never-opened.sock', listen: null, hostNames: [] }, nodeDeps, [record])
  return seen[0]!
}
