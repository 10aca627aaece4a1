/**
 * Plans a workload file or Compose file with the CLI's readers and the node's dry run, as `tutti apply --dry-run` does.
 * The plan holds the exact requests that write.ts sends. This module is large, so the Apply page loads it lazily.
 */
import './zod-settings.ts'
import { stringify } from 'yaml'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { WhoamiView } from '../../../node/dialects/native/schema/access.ts'
import type { NodeView, WorkloadView, WriteResult } from '../../../node/dialects/native/schema/api.ts'
import type { ConfigRequest, ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import { inNamespace } from '../../../scheduler/names/namespace.ts'
import { parseDesired, planHandover } from '../../apply/port-handover.ts'
import { decodeBase64 } from '../../compose/base64.ts'
import { checkInternalNetworks, placeProject } from '../../compose/place.ts'
import { buildConfigRequest, listOrphans } from '../../compose/project-objects.ts'
import type { ComposeProject } from '../../compose/read-compose.ts'
import { openOnEveryNode } from '../../run/publish.ts'
import { inStartOrder } from '../../start-order.ts'
import {
  type FileWorkload,
  isCompose,
  readWorkloads,
  rejectDuplicates,
  WORKLOAD_BYTES_MAX,
} from '../../workload-yaml.ts'
import { textOf } from '../../yaml/encoding.ts'
import { client, fetchLatest } from './client.ts'
import { type Draft, formatCommand } from './draft.ts'
import { readProject } from './read-project.ts'

import type { Plan, PlannedConfig, PlannedWorkload } from './write.ts'

export { writePlan } from './write.ts'

const checkSize = (file: string, size: number): void => {
  if (size > WORKLOAD_BYTES_MAX)
    throw new Failure('E_TOO_LARGE', `${file} is larger than ${WORKLOAD_BYTES_MAX} bytes`)
}

/** Returns the text of a chosen or dropped file. */
export const readFile = async (file: File): Promise<string> => {
  if (/\.(?:service|timer|socket)$/.test(file.name))
    throw new Failure('E_INVALID', {
      message: 'the dashboard does not apply systemd units',
      try: formatCommand(file.name, ''),
    })
  checkSize(file.name, file.size)
  return textOf(new Uint8Array(await file.arrayBuffer()), file.name)
}

type Cluster = { readonly caller: WhoamiView; readonly existing: readonly WorkloadView[] }
type Content = Pick<Plan, 'configs' | 'warnings'> & { readonly workloads: readonly FileWorkload[] }

/** Writes nothing. Throws the first error of the readers or of the dry runs. */
export const planDraft = async (draft: Draft): Promise<Plan> => {
  const isProject = isCompose(draft.text)
  const file = draft.fileName ?? (isProject ? 'compose.yaml' : 'workload.yaml')
  checkSize(file, new Blob([draft.text]).size)
  if (!isProject && (draft.project !== '' || draft.variables.trim() !== ''))
    throw new Failure('E_INVALID', {
      message: `${file} is not a Compose file, so Project and Variables must be empty`,
      why: 'a workload file has its project in the name, as in shop/web, and has no variables',
    })
  const command = formatCommand(file, draft.project)
  const [[caller], existing] = await Promise.all([
    fetchLatest<WhoamiView>('whoami'),
    fetchLatest<WorkloadView>('workloads'),
  ])
  const cluster = { caller: caller as WhoamiView, existing }
  const content: Content = isProject
    ? await planProject(readProject(file, draft), cluster)
    : { workloads: readWorkloads(draft.text, file), configs: [], warnings: [] }
  const named = inStartOrder(content.workloads).map(each => ({
    ...each,
    name: qualify(each.name, cluster.caller),
  }))
  rejectDuplicates(named)
  const active = named.filter(({ isStopped }) => !isStopped)
  const handovers = planHandover(parseDesired(active), existing, new Set())
  if (handovers.size > 0)
    throw new Failure('E_INVALID', {
      message: `a published port moves between ${[...handovers.keys()].join(' and ')}; nothing was changed`,
      why: 'the handover has several steps that wait for pods, and a closed browser tab would interrupt them',
      try: command,
    })
  const workloads: PlannedWorkload[] = []
  for (const each of active) workloads.push(await planWorkload(each, existing))
  const skipped = named
    .filter(({ isStopped }) => isStopped)
    .map(({ name }) => `${name} is skipped: the file has "stopped: true"`)
  return { command, workloads, configs: content.configs, warnings: [...content.warnings, ...skipped] }
}

/** Returns the name under which the node stores a workload of this caller. */
const qualify = (name: string, { namespace }: WhoamiView): string =>
  namespace === null || name.includes('/') ? name.replace(/^default\//, '') : inNamespace(namespace, name)

const planWorkload = async (
  { name, value, opensEverywhere }: FileWorkload,
  existing: readonly WorkloadView[],
): Promise<PlannedWorkload> => {
  const spec = opensEverywhere ? openOnEveryNode(value as Readonly<Record<string, unknown>>) : value
  const before = existing.find(each => each.name === name) ?? null
  const result = await client.apply({ spec, dryRun: true, checkIndex: before?.modifiedIndex ?? 0 })
  const { changed, differences = [] } = result
  return { name, spec, before, changed, differences, effects: listEffects(result), yaml: stringify(spec) }
}

/** Returns the lines of a dry run's message that follow its headline and its abridged copy of the differences. */
const listEffects = ({ message, differences = [] }: WriteResult): readonly string[] => {
  const lines = message.split('\n').slice(1)
  const fieldOf = (line: string | undefined): string | undefined => line?.split(': ')[0]
  const differsAt = differences.findIndex((line, at) => fieldOf(line) !== fieldOf(lines[at]))
  // An abridged list ends with a line that counts the omitted differences.
  return lines.slice(differsAt < 0 ? differences.length : differsAt + 1)
}

const planProject = async (read: ComposeProject, { caller, existing }: Cluster): Promise<Content> => {
  const nodes = caller.namespace === null ? await fetchLatest<NodeView>('nodes') : null
  const deployed = existing.filter(({ name }) => name.startsWith(`${read.name}/`))
  const facts = {
    nodes: nodes?.filter(({ state, runtime }) => state !== 'left' && runtime !== 'process') ?? null,
    here: null,
    stored: new Map(deployed.map(({ name, spec }) => [name, spec])),
  }
  checkInternalNetworks(read, facts)
  const project = await placeProject(read, facts, client)
  const secret = project.configs.find(({ isSecret }) => isSecret)
  if (secret !== undefined && caller.role !== 'admin' && !caller.grants.includes('secrets'))
    throw new Failure('E_FORBIDDEN', {
      message: `writing the secret ${secret.name} requires the permission secrets; nothing was changed`,
      try: `tutti token create --role operator --namespace ${project.name} --allow secrets`,
    })
  const stored = (await Promise.all(['configs', 'secrets'].map(path => fetchLatest<ConfigView>(path)))).flat()
  const configs: PlannedConfig[] = []
  for (const config of project.configs) {
    const before = stored.find(({ name }) => name === config.name)
    const request = buildConfigRequest(config, project.name, before)
    configs.push(await planConfig(config.isSecret ? 'secret' : 'config', request, before))
  }
  const orphans = listOrphans(project, existing).map(
    ({ name }) => `${name} is no longer in the file: it keeps running`,
  )
  return {
    workloads: project.workloads.map(({ at, ...value }) => ({
      name: value.name,
      value,
      isStopped: false,
      opensEverywhere: true,
      at,
    })),
    configs,
    warnings: [...project.warnings, ...orphans],
  }
}

const planConfig = async (
  kind: ConfigView['kind'],
  request: ConfigRequest,
  before: ConfigView | undefined,
): Promise<PlannedConfig> => {
  const planned = { kind, request, version: before?.version ?? null, usedBy: before?.usedBy ?? [] }
  if (before !== undefined && before.kind !== kind)
    throw new Failure('E_CONFLICT', {
      message: `${request.name} is a ${before.kind}; nothing was changed`,
      try: `rename the ${kind}`,
    })
  // Only the cluster can compare the value of a secret.
  if (kind === 'secret') return { ...planned, changed: true, values: [] }
  const { data: from = {} } = before === undefined ? {} : await client.config(kind, request.name)
  const { data: to = {} } = request
  const decode = (base64: string | undefined): string | null =>
    base64 === undefined ? null : decodeBase64(base64)
  const values = Object.keys({ ...from, ...to })
    .filter(key => from[key] !== to[key])
    .map(key => ({ key, from: decode(from[key]), to: decode(to[key]) }))
  return { ...planned, changed: values.length > 0, values }
}
