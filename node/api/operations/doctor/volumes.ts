/**
 * Doctor checks of backups, standby copies, and the programs that they require. A cluster that uses neither gets no
 * diagnosis. Pure.
 */
import {
  isReplicated,
  managedVolumes,
  type NodeId,
  type State,
  type VolumeObject,
} from '../../../../scheduler/index.ts'
import { resolveTargetName } from '../../../backups/records.ts'
import { listStateBackups } from '../../../backups/state-health.ts'
import { warningsOf } from '../../../backups/warnings.ts'
import { listed, nameOfNode } from '../../requests/names.ts'
import { abridge, type NodeConnectivity } from './connectivity.ts'
import { type Diagnosis, failure, ok, warning } from './diagnosis.ts'

export type Protection = {
  /** Null if nothing is backed up on a schedule. */
  readonly backups: { readonly problems: readonly string[]; readonly warnings: readonly string[] } | null
  /** One message for each problem of a standby copy. Null if no volume is replicated. */
  readonly copyProblems: readonly string[] | null
  /** The names of the nodes that need each program. */
  readonly needs: Readonly<Record<'restic' | 'rsync', readonly string[]>>
}

type BackupHealth = {
  readonly failure?: { readonly message: string } | undefined
  readonly isOverdue?: boolean
}

const describeBackup = (subject: string, { failure, isOverdue }: BackupHealth = {}): readonly string[] => {
  if (failure !== undefined) return [`the last backup of ${subject} failed: ${failure.message}`]
  return isOverdue ? [`the backup of ${subject} is overdue`] : []
}

const describeCopies = (state: State, { spec: { name }, status }: VolumeObject): readonly string[] => [
  ...(status?.isStale ? [`the newest copy of ${name} is stale`] : []),
  ...(status?.standbyProblem === undefined ? [] : [`${name} lacks a standby: ${status.standbyProblem}`]),
  ...(status?.standbys ?? []).flatMap(({ node, error }) =>
    error === undefined ? [] : `copying ${name} to ${nameOfNode(state, node)} fails: ${error}`,
  ),
  ...(status?.pending?.error === undefined
    ? []
    : [`the files of ${name} cannot be activated: ${status.pending.error}`]),
]

/** A standby needs the same programs as the volume's node, because it takes over. */
const nodesOf = ({ spec, status }: VolumeObject): readonly NodeId[] =>
  [spec.node, status?.move?.to, ...(status?.standbys ?? []).map(({ node }) => node)].filter(
    node => node != null,
  )

/** Any of the `voters` may become the leader, which backs up the cluster's state. */
export const findProtection = (state: State, voters: readonly string[], nowMs: number): Protection => {
  const volumes = managedVolumes(state)
  const scheduled = volumes.filter(({ spec }) => spec.policy?.backup !== undefined)
  const replicated = volumes.filter(({ spec }) => isReplicated(spec.policy))
  const stateBackups = listStateBackups(state, nowMs)
  const targets = new Set([
    ...scheduled.map(({ spec }) => resolveTargetName(state, spec.policy?.backup?.target)),
    ...stateBackups.map(({ target }) => target),
  ])
  const problems = [
    ...scheduled.flatMap(({ spec, status }) => describeBackup(spec.name, status?.backup)),
    ...stateBackups.flatMap(each => describeBackup(`the cluster's state to ${each.target}`, each)),
  ]
  const warnings = [...new Set([...targets].flatMap(target => warningsOf(state, target)))]
  const namesOf = (ids: readonly string[]): readonly string[] =>
    [...new Set(ids)].map(id => nameOfNode(state, id))
  return {
    backups: targets.size === 0 ? null : { problems, warnings },
    copyProblems: replicated.length === 0 ? null : replicated.flatMap(row => describeCopies(state, row)),
    needs: {
      restic: namesOf([...scheduled.flatMap(nodesOf), ...(targets.size > 0 ? voters : [])]),
      rsync: namesOf([...scheduled, ...replicated].flatMap(nodesOf)),
    },
  }
}

const checkBackups = ({ problems, warnings }: NonNullable<Protection['backups']>): Diagnosis => {
  if (problems.length > 0) return failure('backups', abridge(problems), 'tutti volume ls; tutti events')
  if (warnings.length > 0) return warning('backups', abridge(warnings), 'tutti help backups')
  return ok('backups', 'none has failed or is overdue')
}

const checkCopies = (problems: readonly string[]): Diagnosis =>
  problems.length > 0
    ? warning('standby copies', abridge(problems), 'tutti volume ls; tutti help volume-failover')
    : ok('standby copies', 'none is stale, failing or missing')

const checkPrograms = (needs: Protection['needs'], views: readonly NodeConnectivity[]): Diagnosis => {
  const missing = Object.entries(needs).flatMap(([program, nodes]) => {
    const without = views.filter(({ from, lacks }) => nodes.includes(from) && lacks?.includes(program))
    return without.length === 0 ? [] : { program, nodes: without.map(({ from }) => from) }
  })
  if (missing.length > 0)
    return failure(
      'programs',
      missing.map(({ program, nodes }) => `${program} is missing on ${listed(nodes)}`).join('; '),
      `there: apt install ${missing.map(({ program }) => program).join(' ')}`,
    )
  const unchecked = [...new Set(Object.values(needs).flat())].filter(
    node => !views.some(({ from }) => from === node),
  )
  const note = unchecked.length === 0 ? '' : `; not checked: ${listed(unchecked)}`
  return ok('programs', `no node lacks restic or rsync for its backups and copies${note}`)
}

export const checkProtection = (
  { backups, copyProblems, needs }: Protection,
  views: readonly NodeConnectivity[],
): readonly Diagnosis[] => [
  ...(backups === null ? [] : [checkBackups(backups)]),
  ...(copyProblems === null ? [] : [checkCopies(copyProblems)]),
  ...(backups === null && copyProblems === null ? [] : [checkPrograms(needs, views)]),
]
