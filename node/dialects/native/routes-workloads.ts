/** Routes that change workloads. They parse bodies and describe results. */
import { protocolLevel, validateImageHealthLabels, type WorkloadSpec } from '../../../scheduler/index.ts'
import type { Gateway } from '../../api/gateway/gateway.ts'
import { mapOf } from '../../api/manifests/json.ts'
import type { Operations } from '../../api/operations/operations.ts'
import type { ApplyInput, WorkloadChange } from '../../api/operations/workloads.ts'
import { type ApiRequest, readFields } from '../../api/requests/request.ts'
import type { Handler, Method, Route } from '../../api/requests/route.ts'
import { invalid, invalidField } from '../../diagnostics/errors.ts'
import { markImagePort } from './manifest/image-port.ts'
import type { ApplyRequest } from './schema.ts'
import { appliedText, plannedPlacement, plannedText } from './view-apply.ts'
import { callOf, written } from './write.ts'

const ISSUES_TOLD_MAX = 10

let loaded: Promise<typeof import('./workload-file.ts')> | undefined

/**
 * It takes seven megabytes of memory, so only voters load it before the first write. Loading it takes a tenth of a second, and a voter that
 * does nothing else meanwhile would delay the choice of a new leader.
 */
export const workloadFile = (): Promise<typeof import('./workload-file.ts')> => {
  loaded ??= import('./workload-file.ts')
  return loaded
}

export const workloadRoutes = (
  { workloads }: Operations,
  { state }: Pick<Gateway, 'state'>,
): readonly Route[] => {
  const apply: Handler = async request => {
    const { isDryRun, file, ...described } = await applyInputOf(request)
    const { changesOf, IN_FULL, withOtherFields } = await workloadFile()
    // Nodes of earlier versions would send requests to port 80.
    const marked = protocolLevel(state()) >= 5 ? markImagePort(file, described.spec, withOtherFields) : {}
    const input = { ...described, withOtherFields, ...marked }
    const call = callOf(request)
    if (isDryRun) {
      const planned = await workloads.planApply.run(call, input)
      const { before, spec } = planned
      const differences = before === null ? [] : changesOf(before.spec, spec, IN_FULL)
      return written({
        ...planned,
        message: plannedText(planned, changesOf),
        differences,
        placement: plannedPlacement(planned),
      })
    }
    const applied = await workloads.apply.run(call, input)
    return written({ ...applied, message: appliedText(applied, state(), changesOf) })
  }

  const scale: Handler = async (request, { name = '' }) => {
    const count = (await readFields(request, ['count'])).number('count')
    const result = await workloads.scale.run(callOf(request), { name, count })
    const message = result.changed
      ? `${result.name}: ${result.before?.spec.count ?? '?'} → ${count}`
      : `${result.name}: no changes, ${count} are wanted`
    return written({ ...result, message })
  }

  const stop: Handler = async (request, { name = '' }) => {
    await readFields(request, [])
    const result = await workloads.stop.run(callOf(request), { name })
    const message = result.changed
      ? isTemplate(result)
        ? `${result.name} is stopped: no run begins by itself`
        : `${result.name} stops; its count is kept`
      : `${result.name} is stopped already`
    return written({ ...result, message })
  }

  const restart: Handler = async (request, { name = '' }) => {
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

  const rollback: Handler = async (request, { name = '' }) => {
    const version = (await readFields(request, ['version'])).numberOrNull('version')
    const result = await workloads.rollback.run(callOf(request), { name, version })
    const message = result.changed
      ? `${result.name} goes back, pod by pod`
      : `${result.name} runs that version already`
    return written({ ...result, message })
  }

  const remove: Handler = async (request, { name = '' }) => {
    const result = await workloads.remove.run(callOf(request), { name })
    return written({ ...result, message: `${result.name} removed; its pods stop` })
  }

  const route = (
    method: Method,
    path: string,
    { access }: Pick<Route, 'access'>,
    handler: Handler,
  ): Route => ({ method, path: `/workloads${path}`, access, handler })

  return [
    route('POST', '', workloads.apply, apply),
    route('POST', '/:name/scale', workloads.scale, scale),
    route('POST', '/:name/stop', workloads.stop, stop),
    route('POST', '/:name/restart', workloads.restart, restart),
    route('POST', '/:name/rollback', workloads.rollback, rollback),
    route('DELETE', '/:name', workloads.remove, remove),
  ]
}

const isTemplate = ({ before }: WorkloadChange): boolean =>
  before?.spec.schedule !== undefined || before?.spec.parameters !== undefined

const applyInputOf = async (
  request: ApiRequest,
): Promise<ApplyInput & { readonly isDryRun: boolean; readonly file: unknown }> => {
  const fields = await readFields(request, ['spec', 'checkIndex', 'dryRun'] satisfies (keyof ApplyRequest)[])
  const checkIndex = fields.numberOrNull('checkIndex')
  if (checkIndex !== null && !(Number.isSafeInteger(checkIndex) && checkIndex >= 0))
    throw invalidField('checkIndex', 'checkIndex must be a whole number')
  const asked = fields.value('spec')
  const spec = await specOf(asked)
  const problems = validateImageHealthLabels(spec.labels)
  if (problems.length > 0) throw invalidField('labels', problems.join('\n'))
  return {
    spec,
    file: asked,
    keepsCount: mapOf(asked).count === undefined,
    checkIndex,
    isDryRun: fields.flag('dryRun'),
  }
}

/** Throws E_INVALID. */
export const specOf = async (value: unknown): Promise<WorkloadSpec> => {
  const { issueText, parseWorkload } = await workloadFile()
  const parsed = parseWorkload(value)
  if (parsed.ok) return parsed.spec
  const told = parsed.issues.slice(0, ISSUES_TOLD_MAX).map(issueText)
  throw invalid({
    message: told.join('\n'),
    why: 'the spec is checked strictly, so that a typing mistake changes nothing',
    facts: { issues: parsed.issues.length },
  })
}
