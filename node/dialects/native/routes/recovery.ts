/** Routes for backups, for recovery from a lost quorum, and for members that lost their log. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json, jsonLines } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { RecoveryResult, RecoveryView } from '../schema/api.ts'
import { route } from './endpoint.ts'
import { callOf, listOf } from './envelope.ts'

export const recoveryRoutes = (deps: DialectDeps): readonly Route[] => {
  const { recovery } = deps.operations
  return [
    route('POST', '/readmission', recovery.readmit.access, async request => {
      const fields = await readFields(request, ['node'])
      return jsonLines(await recovery.readmit.run(callOf(request), { member: fields.value('node') }))
    }),
    route('GET', '/backup', recovery.backUp.access, async request =>
      jsonLines(await recovery.backUp.run(callOf(request), undefined)),
    ),
    route('GET', '/recovery', recovery.survivors.access, async request => {
      const found = await recovery.survivors.run(callOf(request), undefined)
      const survivors = found.survivors.map(survivor => ({ ...survivor, trouble: survivor.error }))
      return json(listOf(viewInputOf(deps), [{ ...found, survivors } satisfies RecoveryView]))
    }),
    route('POST', '/recovery', recovery.recover.access, async request => {
      await readFields(request, [])
      const { index, changed, term, backupPath } = await recovery.recover.run(callOf(request), undefined)
      const { self } = viewInputOf(deps)
      return json({
        apiVersion: 'tutti/v1',
        index,
        changed,
        message: `${self.name} recovered the cluster from entry ${index} of term ${term}`,
        backupPath,
        keptIn: backupPath,
      } satisfies RecoveryResult)
    }),
  ]
}
