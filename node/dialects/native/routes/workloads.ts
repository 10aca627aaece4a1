/** Routes that change workloads. They parse the request body, call the operation and describe the result. */

import { protocolLevel, validateImageHealthLabels, type WorkloadSpec } from '../../../../scheduler/index.ts'
import type { Gateway } from '../../../api/gateway/gateway.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import type { Operations } from '../../../api/operations/operations.ts'
import type { ApplyInput, WorkloadChange } from '../../../api/operations/workloads.ts'
import { type ApiRequest, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalid, invalidField } from '../../../diagnostics/errors.ts'
import { markImagePort } from '../manifest/image-port.ts'
import type { ApplyRequest } from '../schema/api.ts'
import { formatApplied, formatPlanned, plannedPlacement } from '../views/apply.ts'
import { route, type WriteHandler } from './endpoint.ts'
import { callOf, written } from './envelope.ts'

const ISSUES_MAX = 10

let loaded: Promise<typeof import('../workload-file.ts')> | undefined

/**
 * Lazily loads the workload file parser. It uses 7 MB of memory, so only voters preload it. Loading blocks for 100 ms,
 * which on first use would delay a leader election.
 */
export const workloadFile = (): Promise<typeof import('../workload-file.ts')> => {
  loaded ??= import('../workload-file.ts')
  return loaded
}

export const workloadRoutes = (
  { workloads }: Operations,
  { state }: Pick<Gateway, 'state'>,
): readonly Route[] => {
  const apply: WriteHandler = async request => {
    const { isDryRun, file, ...described } = await parseApply(request)
    const { changesOf, IN_FULL, withOtherFields } = await workloadFile()
    // Below protocol 5, some nodes would ignore the image's port and send requests to port 80.
    const marked = protocolLevel(state()) >= 5 ? markImagePort(file, described.spec, withOtherFields) : {}
    const input = { ...described, withOtherFields, ...marked }
    const call = callOf(request)
    if (isDryRun) {
      const planned = await workloads.planApply.run(call, input)
      const { before, spec } = planned
      const differences = before === null ? [] : changesOf(before.spec, spec, IN_FULL)
      return written({
        ...planned,
        message: formatPlanned(planned, changesOf),
        differences,
        placement: plannedPlacement(planned),
      })
    }
    const applied = await workloads.apply.run(call, input)
    return written({ ...applied, message: formatApplied(applied, state(), changesOf) })
  }

  const scale: WriteHandler = async (request, { name = '' }) => {
    const count = (await readFields(request, ['count'])).number('count')
    const result = await workloads.scale.run(callOf(request), { name, count })
    const message = result.changed
      ? `${result.name}: ${result.before?.spec.count ?? '?'} → ${count}`
      : `${result.name}: no changes, the count is already ${count}`
    return written({ ...result, message })
  }

  const stop: WriteHandler = async (request, { name = '' }) => {
    await readFields(request, [])
    const result = await workloads.stop.run(callOf(request), { name })
    const message = result.changed
      ? isTemplate(result)
        ? `${result.name} is stopped: no run starts automatically`
        : `${result.name} stops; its count is kept`
      : `${result.name} is stopped already`
    return written({ ...result, message })
  }

  const restart: WriteHandler = async (request, { name = '' }) => {
    await readFields(request, [])
    const result = await workloads.restart.run(callOf(request), { name })
    const restarted = isTemplate(result)
      ? 'uses its newest images from the next run on'
      : result.before?.spec.kind === 'batch'
        ? 'runs again'
        : 'restarts, pod by pod'
    const message = `${result.name} ${result.before?.stopped === true ? 'starts' : restarted}`
    return written({ ...result, message })
  }

  const rollback: WriteHandler = async (request, { name = '' }) => {
    const version = (await readFields(request, ['version'])).numberOrNull('version')
    const result = await workloads.rollback.run(callOf(request), { name, version })
    const message = result.changed
      ? `${result.name} is rolling back, pod by pod`
      : `${result.name} runs that version already`
    return written({ ...result, message })
  }

  const remove: WriteHandler = async (request, { name = '' }) => {
    const result = await workloads.remove.run(callOf(request), { name })
    return written({ ...result, message: `${result.name} removed; its pods stop` })
  }

  return [
    route('POST', '/workloads', workloads.apply.access, apply),
    route('POST', '/workloads/:name/scale', workloads.scale.access, scale),
    route('POST', '/workloads/:name/stop', workloads.stop.access, stop),
    route('POST', '/workloads/:name/restart', workloads.restart.access, restart),
    route('POST', '/workloads/:name/rollback', workloads.rollback.access, rollback),
    route('DELETE', '/workloads/:name', workloads.remove.access, remove),
  ]
}

const isTemplate = ({ before }: WorkloadChange): boolean =>
  before?.spec.schedule !== undefined || before?.spec.parameters !== undefined

const parseApply = async (
  request: ApiRequest,
): Promise<ApplyInput & { readonly isDryRun: boolean; readonly file: unknown }> => {
  const fields = await readFields(request, ['spec', 'checkIndex', 'dryRun'] satisfies (keyof ApplyRequest)[])
  const checkIndex = fields.numberOrNull('checkIndex')
  if (checkIndex !== null && !(Number.isSafeInteger(checkIndex) && checkIndex >= 0))
    throw invalidField('checkIndex', 'checkIndex must be a non-negative integer')
  const body = fields.value('spec')
  const spec = await parseSpec(body)
  const problems = validateImageHealthLabels(spec.labels)
  if (problems.length > 0) throw invalidField('labels', problems.join('\n'))
  return {
    spec,
    file: body,
    keepsCount: mapOf(body).count === undefined,
    checkIndex,
    isDryRun: fields.flag('dryRun'),
  }
}

/** Parses and validates a submitted workload. Throws E_INVALID. */
export const parseSpec = async (value: unknown): Promise<WorkloadSpec> => {
  const { issueText, parseWorkload } = await workloadFile()
  const parsed = parseWorkload(value)
  if (parsed.ok) return parsed.spec
  const messages = parsed.issues.slice(0, ISSUES_MAX).map(issueText)
  throw invalid({
    message: messages.join('\n'),
    why: 'the spec is validated strictly, so that a typo changes nothing',
    facts: { issues: parsed.issues.length },
  })
}
