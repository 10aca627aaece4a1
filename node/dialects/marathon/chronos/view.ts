/** Renders Chronos jobs with their run statistics, and the dependency graph of jobs. Pure. */
import { bareName, inNamespace, namespaceOf, type Run, type Workload } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { JOBS } from './translation.ts'

export const isJob = ({ spec }: Workload): boolean => spec.schedule !== undefined

/** The job name as the client wrote it. */
export const nameOfJob = (workload: Workload): string =>
  String((renderDocument(JOBS, workload) as JsonMap).name)

/**
 * Whether `name` is the name of the job. Comparing workload names is not enough, because `a b` and `a#b` map to the
 * same name.
 */
export const hasJobName = (workload: Workload, name: string): boolean => {
  const sent = JSON.parse(workload.manifests?.[JOBS.name] ?? '{}') as { readonly name?: string }
  return [nameOfJob(workload), sent.name].some(own => own !== undefined && bareName(own) === bareName(name))
}

const runsOf = ({ runs }: Workload): readonly Run[] => runs?.recent ?? []

const lastAt = (workload: Workload, state: Run['state']): string => {
  const run = runsOf(workload).findLast(each => each.state === state)
  return run?.endedAtMs === undefined ? '' : new Date(run.endedAtMs).toISOString()
}

export const viewJob = (workload: Workload): JsonMap => {
  const recent = runsOf(workload).filter(({ state }) => state === 'succeeded' || state === 'failed')
  const sinceSuccess = recent.length - 1 - recent.findLastIndex(({ state }) => state === 'succeeded')
  return {
    command: '',
    shell: true,
    epsilon: 'PT60S',
    executor: '',
    executorFlags: '',
    retries: 2,
    owner: '',
    ownerName: '',
    description: '',
    cpus: 0.1,
    disk: 256,
    mem: 128,
    disabled: false,
    concurrent: false,
    softError: false,
    highPriority: false,
    runAsUser: '',
    constraints: [],
    environmentVariables: [],
    arguments: [],
    fetch: [],
    ...(renderDocument(JOBS, workload) as JsonMap),
    successCount: workload.runs?.succeeded ?? 0,
    errorCount: workload.runs?.failed ?? 0,
    errorsSinceLastSuccess: sinceSuccess,
    lastSuccess: lastAt(workload, 'succeeded'),
    lastError: lastAt(workload, 'failed'),
  }
}

export const statusOfJob = (workload: Workload): 'fresh' | 'success' | 'failure' => {
  const last = runsOf(workload).findLast(({ state }) => state === 'succeeded' || state === 'failed')
  if (last === undefined) return 'fresh'
  return last.state === 'succeeded' ? 'success' : 'failure'
}

export const stateOfJob = (workload: Workload): string => {
  const count = runsOf(workload).filter(({ state }) => state === 'running').length
  return count === 0 ? 'idle' : `${count} running`
}

export const summaryOf = (workload: Workload): JsonMap => {
  const { schedule = '', parents = [], disabled = false } = viewJob(workload)
  return {
    name: nameOfJob(workload),
    status: statusOfJob(workload),
    state: stateOfJob(workload),
    schedule,
    parents,
    disabled,
  }
}

/** The durations of the completed runs in seconds, sorted. */
export const durationsOf = (workload: Workload): readonly number[] =>
  runsOf(workload)
    .filter(
      ({ state, endedAtMs }) => endedAtMs !== undefined && (state === 'succeeded' || state === 'failed'),
    )
    .map(({ atMs, endedAtMs }) => (endedAtMs! - atMs) / 1_000)
    .sort((a, b) => a - b)

export const PERCENTILES: Readonly<Record<string, (sorted: readonly number[]) => number>> = {
  mean: sorted => sorted.reduce((sum, each) => sum + each, 0) / Math.max(1, sorted.length),
  median: sorted => at(sorted, 0.5),
  '75thPercentile': sorted => at(sorted, 0.75),
  '95thPercentile': sorted => at(sorted, 0.95),
  '98thPercentile': sorted => at(sorted, 0.98),
  '99thPercentile': sorted => at(sorted, 0.99),
}

const at = (sorted: readonly number[], share: number): number =>
  sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)] ?? 0

/** The edges of the dependency graph. Omits parents that are not jobs. */
const linksOf = (jobs: readonly Workload[]): readonly (readonly [parent: string, child: string])[] => {
  const known = new Map(jobs.map(job => [job.spec.name, job]))
  return jobs.flatMap(job => {
    const { schedule } = job.spec
    const after = schedule !== undefined && 'after' in schedule ? schedule.after : []
    return after.flatMap(name => {
      const parent = known.get(inNamespace(namespaceOf(job.spec.name), name))
      return parent === undefined ? [] : [[nameOfJob(parent), nameOfJob(job)] as const]
    })
  })
}

export const toDot = (jobs: readonly Workload[]): string => {
  const quoted = (name: string): string => JSON.stringify(name)
  const lines = [
    ...jobs.map(job => `  ${quoted(nameOfJob(job))};`),
    ...linksOf(jobs).map(([parent, child]) => `  ${quoted(parent)} -> ${quoted(child)};`),
  ]
  return `digraph G {\n${lines.join('\n')}\n}\n`
}

/** Each line is one job or one link, so any whitespace in a name, such as a newline, becomes a space. */
export const toCsv = (jobs: readonly Workload[]): string =>
  [
    ...jobs.map(job => `node,${nameOfJob(job)},${statusOfJob(job)},${stateOfJob(job)}`),
    ...linksOf(jobs).map(([parent, child]) => `link,${parent},${child}`),
  ]
    .map(line => `${line.replace(/\s/g, ' ')}\n`)
    .join('')
