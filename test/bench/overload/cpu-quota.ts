/** Limits a process and its future children to a share of one core, with cgroup v2 or v1. Needs root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const CGROUPS = '/sys/fs/cgroup'
/** The kernel's default. */
const PERIOD_US = 100_000

/** Returns the function that lifts the limit. */
export const limitCpu = (pid: number, share: number): (() => void) => {
  const isUnified = existsSync(join(CGROUPS, 'cgroup.controllers'))
  const root = isUnified ? CGROUPS : join(CGROUPS, 'cpu')
  const group = join(root, `tutti-bench-${pid}`)
  const quotaUs = Math.round(share * PERIOD_US)
  if (isUnified) writeFileSync(join(root, 'cgroup.subtree_control'), '+cpu')
  mkdirSync(group)
  if (isUnified) writeFileSync(join(group, 'cpu.max'), `${quotaUs} ${PERIOD_US}`)
  else writeFileSync(join(group, 'cpu.cfs_quota_us'), `${quotaUs}`)
  writeFileSync(join(group, 'cgroup.procs'), `${pid}`)
  return () => {
    for (const member of readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean))
      try {
        writeFileSync(join(root, 'cgroup.procs'), member)
      } catch (thrown) {
        if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown
      }
    rmdirSync(group)
  }
}
