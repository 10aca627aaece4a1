/** The Chronos routes under `/v1/scheduler`. */
import { inNamespace, namespaceOf, type Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { assertEnforceable } from '../../../api/manifests/fields.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { ownName } from '../../../api/requests/access.ts'
import { empty, json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { readFields } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { warningHeader } from '../../../api/requests/warnings.ts'
import { conflict, Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { assertDocumentSize } from '../limits.ts'
import { reviewJob } from '../settings/review.ts'
import { isFirstRunDue, withStart } from './first-run.ts'
import { jobName } from './times.ts'
import { JOBS } from './translation.ts'
import {
  durationsOf,
  hasJobName,
  isJob,
  nameOfJob,
  PERCENTILES,
  summaryOf,
  toCsv,
  toDot,
  viewJob,
} from './view.ts'

const PROGRESS = 'job-progress'

const textReply = (body: string, type = 'text/plain'): Reply => ({
  status: 200,
  headers: { 'content-type': type },
  body,
})

export const jobRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations, clock } = deps
  const { workloads, schedules, objects } = operations
  const all = async (request: ApiRequest): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).filter(isJob)
  const rowAt = ({ caller }: ApiRequest, text: string): Workload | undefined =>
    gateway.state().workloads.get(ownName(jobName(text), caller))
  const find = (request: ApiRequest, text: string): Workload => {
    const row = rowAt(request, text)
    if (row !== undefined && isJob(row) && hasJobName(row, text)) return row
    throw notFound(`Job '${text}' not found`)
  }

  const put = async (request: ApiRequest): Promise<Reply> => {
    const body = await request.body()
    if (!isMap(body)) throw invalid('the body must be a job, as a JSON object')
    if (!body.schedule && !(Array.isArray(body.parents) && body.parents.length > 0))
      throw invalid('a job needs a schedule, such as R/2026-12-24T18:00:00Z/P1D, or parents')
    const name = jobName(String(body.name ?? ''))
    const row = rowAt(request, name)
    assertDocumentSize(body, row === undefined ? null : (renderDocument(JOBS, row) as JsonMap))
    assertEnforceable(reviewJob(body))
    for (const parent of Array.isArray(body.parents) ? body.parents : []) {
      // Skip the check of the exact job name, because a rendered job may list its parents by their workload names.
      const row = rowAt(request, String(parent))
      if (row === undefined || !isJob(row)) throw notFound(`Job '${parent}' not found`)
    }
    if (row !== undefined && row.spec.kind !== 'batch')
      throw conflict({
        message: `the workload ${row.spec.name} exists and is not a job`,
        try: 'choose another name',
      })
    if (row?.manifests?.[JOBS.name] !== undefined && !hasJobName(row, String(body.name)))
      throw invalid(`the job ${nameOfJob(row)} has nearly the same name, which is ${name} for other clients`)
    const { result: warnings } = await transaction(deps, request, async () => {
      const nowMs = clock.wallMs()
      const input = {
        name,
        document: withStart(body, nowMs),
        translation: JOBS,
        lock: null,
        hasCommands: true,
      } as const
      const applied = await workloads.applyDocument.run(request, input)
      if (isFirstRunDue(applied.before?.spec.schedule, applied.spec.schedule, nowMs))
        await schedules.run.run(request, { name, parameters: {} })
      return applied.warnings
    })
    return { ...empty(204), headers: warningHeader(warnings) }
  }

  const activeRuns = (job: Workload): readonly string[] =>
    (job.runs?.recent ?? []).flatMap(({ state, workload }) =>
      state === 'running' && workload !== undefined
        ? [inNamespace(namespaceOf(job.spec.name), workload.replace(/^.*\//, ''))]
        : [],
    )

  const killRuns = async (request: ApiRequest, job: Workload): Promise<void> => {
    for (const name of activeRuns(job))
      await workloads.remove.run({ ...request, requestId: `${request.requestId}.${name}` }, { name })
  }

  const own: readonly Route[] = [
    route('GET', '/jobs', workloads.list.access, async request => json((await all(request)).map(viewJob))),
    route('GET', '/jobs/summary', workloads.list.access, async request =>
      json({ jobs: (await all(request)).map(summaryOf) }),
    ),
    route('GET', '/jobs/search', workloads.list.access, async request => {
      const { name = '', command = '', any = '' } = request.query
      const has = (text: unknown, part: string): boolean =>
        String(text ?? '')
          .toLowerCase()
          .includes(part.toLowerCase())
      const found = (await all(request)).map(viewJob)
      return json(
        found.filter(
          job =>
            has(job.name, name) && has(job.command, command) && (has(job.name, any) || has(job.command, any)),
        ),
      )
    }),
    route('GET', '/job/:name', workloads.get.access, (request, { name = '' }) =>
      json(viewJob(find(request, name))),
    ),
    route('GET', '/job/stat/:name', workloads.get.access, (request, { name = '' }) => {
      const job = find(request, name)
      const durations = durationsOf(job)
      const histogram = Object.fromEntries(
        Object.entries(PERCENTILES).map(([key, measure]) => [key, measure(durations)]),
      )
      const taskStatHistory = (job.runs?.recent ?? []).map(run => ({
        taskId: run.workload ?? '',
        jobName: nameOfJob(job),
        taskStatus: run.state.toUpperCase(),
        taskStartTs: run.atMs,
        taskEndTs: run.endedAtMs ?? null,
        numElementsProcessed: processedBy(run.workload ?? ''),
      }))
      return json({ ...histogram, count: durations.length, histogram, taskStatHistory })
    }),
    route('PUT', '/job/:name', schedules.run.access, async (request, { name = '' }) => {
      const job = find(request, name)
      // As in Chronos, a shell job ignores arguments.
      if (request.query.arguments && viewJob(job).shell === false)
        throw invalid({
          message: 'a run cannot override the arguments of its job',
          try: 'change the arguments of the job, or create another job',
        })
      await schedules.run.run(request, { name: job.spec.name, parameters: {} })
      return empty(204)
    }),
    route('PUT', '/job/success/:name', schedules.run.access, (request, { name = '' }) => {
      find(request, name)
      throw invalid({
        message: 'a job is successful when its command is',
        try: `run it again: PUT /v1/scheduler/job/${encodeURIComponent(name)}`,
      })
    }),
    route('DELETE', '/job/:name', workloads.remove.access, async (request, { name = '' }) => {
      const job = find(request, name)
      await killRuns(request, job)
      await workloads.remove.run(request, { name: job.spec.name })
      return empty(204)
    }),
    route('PUT', '/task/:task', schedules.run.access, () => {
      throw invalid({
        message: 'statusCode is not supported: a run ends with its command',
        try: 'let the command wait for its work, and exit with this status',
      })
    }),
    route('DELETE', '/task/kill/:name', workloads.remove.access, async (request, { name = '' }) => {
      await killRuns(request, find(request, name))
      return empty(204)
    }),
    route(
      'POST',
      '/job/:name/task/:task/progress',
      objects.put.access,
      async (request, { name = '', task = '' }) => {
        const job = find(request, name)
        const count = (await readFields(request, ['numAdditionalElementsProcessed'])).number(
          'numAdditionalElementsProcessed',
        )
        if (!(job.runs?.recent ?? []).some(({ workload }) => workload === task))
          throw new Failure('E_NOT_FOUND', `Task '${task}' of the job '${name}' not found`)
        const text = String(processedBy(task) + count)
        await objects.put.run(request, {
          kind: PROGRESS,
          name: task,
          labels: {},
          manifest: { dialect: JOBS.name, text },
          lock: null,
          owner: `workload/${task}`,
        })
        return empty(204)
      },
    ),
    ...(['iso8601', 'dependency'] as const).flatMap(kind =>
      (['POST', 'PUT'] as const).map(method =>
        route(method, `/${kind}`, workloads.applyDocument.access, put),
      ),
    ),
    route('GET', '/stats/:percentile', workloads.list.access, async (request, { percentile = '' }) => {
      const measure = Object.hasOwn(PERCENTILES, percentile) ? PERCENTILES[percentile] : undefined
      if (measure === undefined)
        throw invalid(`${percentile} is not a percentile: use ${Object.keys(PERCENTILES).join(', ')}`)
      const jobs = (await all(request)).map(job => ({
        jobNameLabel: nameOfJob(job),
        time: measure(durationsOf(job)),
      }))
      return json(jobs.sort((a, b) => b.time - a.time) satisfies readonly JsonMap[])
    }),
    route('GET', '/graph/dot', workloads.list.access, async request => textReply(toDot(await all(request)))),
    route('GET', '/graph/csv', workloads.list.access, async request => textReply(toCsv(await all(request)))),
  ]

  const processedBy = (task: string): number =>
    Number(gateway.state().objects.get(`${PROGRESS}/${task}`)?.manifests?.[JOBS.name] ?? 0)

  const leader = (): string => {
    const id = gateway.status().leader
    const node = [...gateway.state().nodes.values()].find(each => each.id === id)
    return node?.apiAddress ?? node?.address ?? ''
  }
  return [
    // Old clients omit the version from their paths.
    ...['/v1/scheduler', '/scheduler'].flatMap(prefix =>
      own.map(each => ({ ...each, path: `${prefix}${each.path}` })),
    ),
    route('GET', '/leader', workloads.list.access, () => json({ leader: leader() })),
    // Every node serves the API like the leader.
    route('GET', '/isMaster', workloads.list.access, () => textReply('true')),
  ]
}
