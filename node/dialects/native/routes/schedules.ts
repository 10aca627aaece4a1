/** Routes that list and trigger the runs of job templates: workloads with a schedule or parameters. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { API_VERSION } from '../schema/api.ts'
import type { RunRequest, RunResult } from '../schema/schedules.ts'
import { runsView } from '../views/schedules.ts'
import { route } from './endpoint.ts'
import { callOf, listOf } from './envelope.ts'

export const scheduleRoutes = (deps: DialectDeps): readonly Route[] => {
  const { schedules, workloads } = deps.operations
  return [
    route('GET', '/workloads/:name/runs', workloads.get.access, async (request, { name = '' }) => {
      const workload = await workloads.get.run(callOf(request), { name })
      return json(listOf(viewInputOf(deps), runsView(workload)))
    }),
    route('POST', '/workloads/:name/run', schedules.run.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['parameters'] satisfies (keyof RunRequest)[])
      const parameters = fields.textMap('parameters')
      const { index, run } = await schedules.run.run(callOf(request), { name, parameters })
      const message = `${run} begins`
      return json({ apiVersion: API_VERSION, index, changed: true, message, run } satisfies RunResult)
    }),
  ]
}
