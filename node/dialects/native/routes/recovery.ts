/** Routes for backups and their targets, for recovery from a lost quorum, and for members that lost their log. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json, jsonLines } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { DEFAULT_TARGET, NODES_TARGET } from '../../../backups/records.ts'
import type { RecoveryResult, RecoveryView } from '../schema/api.ts'
import type { BackupTargetRequest } from '../schema/backup-targets.ts'
import { backupTargetViews } from '../views/backup-targets.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

export const recoveryRoutes = (deps: DialectDeps): readonly Route[] => {
  const { recovery } = deps.operations
  return [
    ...targetRoutes(deps),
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

const TARGET_TEXTS = [
  'accessKeyId',
  'secretAccessKey',
  'region',
  'caCertificate',
  'sshKey',
] satisfies (keyof BackupTargetRequest)[]

const targetRoutes = (deps: DialectDeps): readonly Route[] => {
  const { list, set, remove } = deps.operations.backupTargets
  return [
    route('GET', '/backup-targets', list.access, async request => {
      const state = await list.run(callOf(request), undefined)
      return json(listOf(viewInputOf(deps), backupTargetViews(state, deps.clock.wallMs())))
    }),
    route('POST', '/backup-targets', set.access, async request => {
      const fields = await readFields(request, ['name', 'url', 'hostKeys', ...TARGET_TEXTS])
      const name = fields.text('name', DEFAULT_TARGET)
      const { url, previousUrl, warnings, ...result } = await set.run(callOf(request), {
        name,
        url: fields.text('url'),
        ...Object.fromEntries(
          TARGET_TEXTS.filter(key => fields.has(key)).map(key => [key, fields.text(key)]),
        ),
        ...(fields.has('hostKeys') ? { hostKeys: fields.texts('hostKeys') } : {}),
      })
      const moved =
        previousUrl === null || previousUrl === url ? [] : [`earlier backups stay in ${previousUrl}`]
      const lines = [`the backup target ${name} is ${url}, and accepts writes`, ...moved, ...warnings]
      return written({ ...result, message: lines.join('\n') })
    }),
    route('DELETE', '/backup-targets/:name', remove.access, async (request, { name = '' }) => {
      const result = await remove.run(callOf(request), { name })
      const next = name === DEFAULT_TARGET ? `; the default is now ${NODES_TARGET}` : ''
      return written({
        ...result,
        message: `the backup target ${name} is removed, and its files stay${next}`,
      })
    }),
  ]
}
