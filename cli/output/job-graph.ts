/** Which batches follow which, for the terminal and the dashboard. Pure. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import { inNamespace, namespaceOf } from '../../scheduler/names/namespace.ts'

export type Job = {
  readonly workload: WorkloadView
  /** Those that must succeed before. */
  readonly after: readonly string[]
  /** How many others at most run before it, one after the other. */
  readonly level: number
}

export type TreeRow = {
  readonly job: Job
  /** The lines that lead to it. */
  readonly branch: string
}

const parentsOf = ({ name, spec: { schedule } }: WorkloadView): readonly string[] =>
  schedule && 'after' in schedule ? schedule.after.map(other => inNamespace(namespaceOf(name), other)) : []

/** Batches with a schedule, and those that they follow. The first levels come first. */
export const jobsOf = (workloads: readonly WorkloadView[]): readonly Job[] => {
  const parents = new Map(workloads.map(workload => [workload.name, parentsOf(workload)]))
  const followers = new Map<string, string[]>()
  for (const [name, after] of parents)
    for (const parent of after) followers.set(parent, [...(followers.get(parent) ?? []), name])
  const known = new Map(
    workloads
      .filter(({ name, spec }) => spec.schedule !== undefined || followers.has(name))
      .map(workload => [workload.name, workload]),
  )
  const missing = new Map(
    [...known.keys()].map(name => [name, parents.get(name)!.filter(parent => known.has(parent)).length]),
  )
  const jobs: Job[] = []
  let ready = [...known.keys()].filter(name => missing.get(name) === 0)
  for (let level = 0; ready.length > 0; level++) {
    const next: string[] = []
    for (const name of ready) {
      jobs.push({ workload: known.get(name)!, after: parents.get(name)!, level })
      for (const follower of followers.get(name) ?? []) {
        const left = missing.get(follower)! - 1
        missing.set(follower, left)
        if (left === 0) next.push(follower)
      }
    }
    ready = next
  }
  return jobs
}

/** The named ones, with all that they follow and all that follow them. */
export const relatedJobs = (jobs: readonly Job[], names: readonly string[]): readonly Job[] => {
  const before = new Set(names)
  for (const { workload, after } of jobs.toReversed())
    if (before.has(workload.name)) for (const parent of after) before.add(parent)
  const behind = new Set(names)
  for (const { workload, after } of jobs)
    if (after.some(parent => behind.has(parent))) behind.add(workload.name)
  const related = jobs.filter(({ workload: { name } }) => before.has(name) || behind.has(name))
  // Without the others, their levels may be lower.
  return jobsOf(related.map(({ workload }) => workload))
}

/** Each once, below the last of those that it follows, so that its distance from the edge tells its level. */
export const treeOf = (jobs: readonly Job[]): readonly TreeRow[] => {
  const levels = new Map(jobs.map(({ workload, level }) => [workload.name, level]))
  const below = Map.groupBy(
    jobs,
    ({ after, level }) => after.find(parent => levels.get(parent) === level - 1) ?? null,
  )
  const rows: TreeRow[] = []
  const open = (below.get(null) ?? []).map(job => ({ job, branch: '', indent: '' })).reverse()
  while (open.length > 0) {
    const { job, branch, indent } = open.pop()!
    rows.push({ job, branch })
    const own = below.get(job.workload.name) ?? []
    for (const [at, child] of [...own.entries()].toReversed()) {
      const isLast = at === own.length - 1
      open.push({
        job: child,
        branch: `${indent}${isLast ? '└─ ' : '├─ '}`,
        indent: `${indent}${isLast ? '   ' : '│  '}`,
      })
    }
  }
  return rows
}

/** How its last run went; before the first, whether one will begin. */
export const jobState = ({ template, batch, stopped }: WorkloadView): string =>
  template?.state === 'suspended' || stopped
    ? 'suspended'
    : (template?.lastRun?.state ?? template?.state ?? batch?.state ?? 'waiting')
