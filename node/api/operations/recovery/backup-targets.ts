/** Operations on backup targets. Credentials are encrypted before they enter the Raft log, and no result contains them. */
import { managedVolumes, protocolLevel, type State } from '../../../../scheduler/index.ts'
import {
  DEFAULT_TARGET,
  NODES_TARGET,
  putRecord,
  RESTORE_KIND,
  TARGET_KIND,
} from '../../../backups/records.ts'
import { sealTarget } from '../../../backups/sealing.ts'
import { listAwaitedVolumes } from '../../../backups/state-health.ts'
import type { TargetRequest } from '../../../backups/targets/settings.ts'
import { warningsOf } from '../../../backups/warnings.ts'
import { conflict, Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { ADMIN, CLUSTER_VIEWER, type OperationDeps, operation, readForWrite, submit } from '../operation.ts'

type Named = { readonly name: string }

const NAME = /^[a-z][a-z0-9-]{0,62}$/
const TARGETS_MAX = 16
const VERIFY_MS_MAX = 45_000
const WRITER = { ...ADMIN, grant: 'secrets' } as const

export const backupTargetOperations = (deps: OperationDeps) => ({
  list: operation('list backup targets', CLUSTER_VIEWER, (): State => deps.gateway.state()),
  /** Stores the target only after this node has written to it. */
  set: operation('set backup targets', WRITER, async (call, { name, ...request }: Named & TargetRequest) => {
    const { validateTarget } = await import('../../../backups/targets/settings.ts')
    checkName(name)
    const settings = validateTarget(request)
    const state = await readForWrite(deps, call)
    checkAddition(state, name, settings.url)
    if (deps.backupTargets === undefined) throw conflict('this node does not support backups')
    const previousUrl = TARGET_KIND.read(state, name)?.url ?? null
    const timeout = AbortSignal.timeout(VERIFY_MS_MAX)
    await (await deps.backupTargets()).verify(name, settings, AbortSignal.any([call.signal, timeout]))
    const index = await submit(
      deps,
      call,
      putRecord(TARGET_KIND, name, await sealTarget(deps.vault, name, settings)),
    )
    return {
      index,
      changed: true,
      url: settings.url,
      previousUrl,
      warnings: warningsOf(deps.gateway.state(), name),
    }
  }),
  /** Leaves the target's files as they are. */
  remove: operation('remove backup targets', WRITER, async (call, { name }: Named) => {
    checkName(name)
    const state = await readForWrite(deps, call)
    if (TARGET_KIND.get(state, name) === undefined)
      throw notFound({ message: `there is no backup target ${name}`, try: 'tutti backup-target ls' })
    checkUnused(state, name)
    const index = await submit(deps, call, {
      type: 'object/Remove',
      key: TARGET_KIND.key(name),
      checkIndex: null,
    })
    return { index, changed: true }
  }),
})

const checkName = (name: string): void => {
  if (name === NODES_TARGET)
    throw invalid(`the backup target ${NODES_TARGET} is built in, and cannot be changed`)
  if (!NAME.test(name))
    throw invalid(
      'the name of a backup target has up to 63 characters of a-z, 0-9 and -, and starts with a letter',
    )
}

const checkAddition = (state: State, name: string, url: string): void => {
  if (protocolLevel(state) < 5)
    throw new Failure('E_VERSION', {
      message: 'backup targets require that all nodes are upgraded',
      try: 'tutti nodes -o wide',
    })
  const others = TARGET_KIND.list(state).filter(({ spec }) => spec.name !== name)
  if (others.length >= TARGETS_MAX) throw conflict(`a cluster has at most ${TARGETS_MAX} backup targets`)
  const twin = others.find(row => TARGET_KIND.documentOf(row)?.url === url)
  if (twin !== undefined)
    throw conflict({
      message: `the backup target ${twin.spec.name} has this URL already`,
      try: 'another path',
    })
}

const checkUnused = (state: State, name: string): void => {
  const user = managedVolumes(state).find(({ spec }) => spec.policy?.backup?.target === name)
  if (user !== undefined)
    throw conflict({
      message: `the backup schedule of volume ${user.spec.name} names the target ${name}`,
      try: `change its schedule first; without a target, it uses ${DEFAULT_TARGET} or ${NODES_TARGET}`,
    })
  const [awaited] = RESTORE_KIND.read(state, 'cluster')?.target === name ? listAwaitedVolumes(state) : []
  if (awaited !== undefined)
    throw conflict({
      message: `volume ${awaited.name} is still to be restored from the target ${name}`,
      try: 'restore or remove that volume first',
    })
}
