/** The dependency graph of scheduled batches, for the CLI and the dashboard. Pure. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import { inNamespace, namespaceOf } from '../../scheduler/names/namespace.ts'

export type Job = {
  readonly workload: WorkloadView
  /** The batches that must succeed before this one runs. */
  readonly after: readonly string[]
  /** The length of the longest dependency chain before this batch. */
  readonly level: number
}

export type TreeRow = {
  readonly job: Job
  /** The tree-drawing prefix of the row. */
  readonly branch: string
}

const parentsOf = ({ name, spec: { schedule } }: WorkloadView): readonly string[] =>
  schedule && 'after' in schedule ? schedule.after.map(other => inNamespace(namespaceOf(name), other)) : []

/** Returns the scheduled batches and their dependencies, sorted topologically by level. */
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

/** Returns the named batches with all their ancestors and descendants. */
export const relatedJobs = (jobs: readonly Job[], names: readonly string[]): readonly Job[] => {
  const before = new Set(names)
  for (const { workload, after } of jobs.toReversed())
    if (before.has(workload.name)) for (const parent of after) before.add(parent)
  const behind = new Set(names)
  for (const { workload, after } of jobs)
    if (after.some(parent => behind.has(parent))) behind.add(workload.name)
  const related = jobs.filter(({ workload: { name } }) => before.has(name) || behind.has(name))
  // Recomputes the levels, which may be lower in the subgraph.
  return jobsOf(related.map(({ workload }) => workload))
}

/**
 * Lays the graph out as a tree. Each batch appears once, below its deepest dependency, so that its indentation shows
 * its level.
 */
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

/** The state of the last run. Before the first run, the state of the schedule. */
export const jobState = ({ template, batch, stopped }: WorkloadView): string =>
  template?.state === 'suspended' || stopped
    ? 'suspended'
    : (template?.lastRun?.state ?? template?.state ?? batch?.state ?? 'waiting')
