/**
 * Applies the pod status reports of nodes. Stale and duplicate reports are ignored, as are reports about pods on other
 * nodes.
 */

import { canTransition, isReady } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { isSame } from '../../primitives/canonical.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import type { PodReport } from '../../state/node-reports.ts'
import { type Tables, updatePod } from '../../state/tables.ts'
import { isOldEntry } from '../protocol.ts'
import type { ApplyContext } from '../step.ts'

type Report = Extract<Command, { type: 'pod/Report' }>

export const reportPods = (tables: Tables, { node, reports }: Report, step: ApplyContext): Refusal | null => {
  const isOld = isOldEntry(tables)
  for (const report of reports) {
    const pod = tables.pods.get(report.id)
    if (!pod || pod.node !== node || !canTransition(pod.state, report.state, 'node')) continue
    const merged = merge(pod, report, step)
    const next = isOld ? merged : withReadiness(pod, merged, report, step)
    if (!hasChanged(pod, next)) continue
    updatePod(tables, { ...next, modifiedIndex: step.index })
  }
  return null
}

/**
 * Merges a report into the pod's row. If the report has no reason, a stopping pod keeps the reason why it was stopped.
 */
const merge = ({ blockedPorts: _former, ...pod }: Pod, report: PodReport, step: ApplyContext): Pod => ({
  ...pod,
  ...(report.blockedPorts === undefined ? {} : { blockedPorts: report.blockedPorts }),
  ...(report.address === undefined ? {} : { address: report.address }),
  state: report.state,
  health: report.health,
  restarts: Math.max(pod.restarts, report.restarts),
  reason: report.reason ?? (pod.desired === 'stopped' ? pod.reason : null),
  containers: report.containers,
  stateChangedAtMs: report.state === pod.state ? pod.stateChangedAtMs : step.atMs,
})

/**
 * Sets `failures` and `readyAtMs`, which determine when a rollout continues. Each is omitted if it has its default
 * value.
 */
const withReadiness = (before: Pod, merged: Pod, { failures = 0 }: PodReport, step: ApplyContext): Pod => {
  const { failures: _failures, readyAtMs: _readyAtMs, ...row } = merged
  const stayedReady = isReady(before) && before.restarts === row.restarts
  const readyAtMs = stayedReady ? (before.readyAtMs ?? before.stateChangedAtMs) : step.atMs
  return {
    ...row,
    ...(failures > 0 ? { failures } : {}),
    ...(isReady(row) && readyAtMs !== row.stateChangedAtMs ? { readyAtMs } : {}),
  }
}

const hasChanged = (before: Pod, after: Pod): boolean =>
  before.state !== after.state ||
  before.health !== after.health ||
  before.restarts !== after.restarts ||
  before.failures !== after.failures ||
  before.reason !== after.reason ||
  before.address !== after.address ||
  !isSame(before.containers, after.containers) ||
  !isSame(before.blockedPorts ?? [], after.blockedPorts ?? [])
