/**
 * The changes that a user can make in the dashboard, each with its confirmation text and the equivalent CLI command.
 */

import type { TokenView } from '../../../node/dialects/native/schema/access.ts'
import type { NodeView, WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import type { FaultName } from '../../../node/dialects/native/schema/chaos.ts'
import type { Change } from '../parts/confirm.tsx'
import { write } from './request.ts'

const at = (kind: 'workloads' | 'nodes', name: string, verb: string): string =>
  `${kind}/${encodeURIComponent(name)}/${verb}`

export const scale = ({ name, spec }: WorkloadView): Change => ({
  title: `Scale ${name}`,
  text: 'Pods are started or stopped to reach this count. No other pod restarts.',
  verb: 'Scale',
  field: { label: 'Pods', value: String(spec.count) },
  command: count => `tutti scale ${name}=${count}`,
  act: (requestId, count) =>
    write(requestId, 'POST', at('workloads', name, 'scale'), { count: Number(count) }),
})

/** Restarts a running workload, or starts a stopped one. */
export const restart = ({ name, stopped }: WorkloadView): Change => ({
  title: `${stopped ? 'Start' : 'Restart'} ${name}`,
  text: stopped
    ? 'It runs again as before it was stopped.'
    : 'Its pods are replaced, a few at a time, as in an update.',
  verb: stopped ? 'Start' : 'Restart',
  command: () => `tutti restart ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'restart')),
})

/** Starts a run of a scheduled or parameterized batch workload. */
export const dispatch = ({ name }: WorkloadView): Change => ({
  title: `Run ${name} now`,
  text: 'An additional run starts. The schedule is unchanged.',
  verb: 'Run',
  command: () => `tutti dispatch ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'run')),
})

export const stop = ({ name, template }: WorkloadView): Change => ({
  title: `Stop ${name}`,
  text: template
    ? 'No run starts automatically until you start it again.'
    : 'All its pods stop. The workload remains stopped until you start it again.',
  verb: 'Stop',
  isDangerous: true,
  command: () => `tutti stop ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'stop')),
})

export const remove = ({ name }: WorkloadView): Change => ({
  title: `Remove ${name}`,
  text: 'Its pods stop, and its definition and history are deleted. Volumes are retained.',
  verb: 'Remove',
  isDangerous: true,
  command: () => `tutti rm ${name}`,
  act: requestId => write(requestId, 'DELETE', `workloads/${encodeURIComponent(name)}`),
})

export const rollBack = (name: string, version: number): Change => ({
  title: `Roll ${name} back to version ${version}`,
  text: 'The pods are replaced, a few at a time, by pods of that version.',
  verb: 'Roll back',
  command: () => `tutti rollback ${name} ${version}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'rollback'), { version }),
})

const STEPS = {
  pause: ['Pause', 'No further pod is replaced until you resume.'],
  resume: ['Resume', 'The update continues.'],
  promote: ['Promote', 'The new pods are accepted, and the remaining pods are updated.'],
  abort: ['Abort', 'The pods are rolled back to the previous version.'],
} as const

/** Pauses, resumes, promotes or aborts a rolling update that is in progress. */
export const steer = (name: string, action: keyof typeof STEPS): Change => {
  const [verb, text] = STEPS[action]
  return {
    title: `${verb} the update of ${name}`,
    text,
    verb,
    command: () => `tutti ${action} ${name}`,
    act: requestId => write(requestId, 'POST', at('workloads', name, 'rollout'), { action }),
  }
}

export const drain = ({ name, pods }: NodeView): Change => ({
  title: `Drain ${name}`,
  text: `It gets no new pods. Its ${pods === 1 ? 'pod moves' : `${pods} pods move`} to other nodes.`,
  verb: 'Drain',
  isDangerous: true,
  command: () => `tutti drain ${name}`,
  act: requestId => write(requestId, 'POST', at('nodes', name, 'drain')),
})

export const activate = ({ name }: NodeView): Change => ({
  title: `Activate ${name}`,
  text: 'It accepts new pods again.',
  verb: 'Activate',
  command: () => `tutti activate ${name}`,
  act: requestId => write(requestId, 'POST', at('nodes', name, 'activate')),
})

export const revoke = ({ id, name }: TokenView): Change => ({
  title: `Revoke ${name ?? id}`,
  text: 'The token and its sessions stop working immediately.',
  verb: 'Revoke',
  isDangerous: true,
  command: () => `tutti token revoke ${id}`,
  act: requestId => write(requestId, 'DELETE', `tokens/${encodeURIComponent(id)}`),
})

const FAULTS: Readonly<Record<FaultName, string>> = {
  kill: 'Its daemon is killed. Its containers keep running, but their status is not reported.',
  pause: 'Its daemon is frozen.',
  'cut-off': 'It is partitioned from all other nodes.',
  slow: 'Its messages are delayed.',
  'disk-full': 'It behaves as if its disk were full, and gets no new pods.',
  clock: 'Its clock is skewed.',
  'kill-container': 'One of its containers is killed.',
}
const DELAY_MS = 200

export const breakNode = (name: string, fault: FaultName, verb: string): Change => ({
  title: `${verb}: ${name}`,
  text: FAULTS[fault],
  verb,
  isDangerous: true,
  field: { label: 'For how many seconds', value: '20' },
  command: seconds => `tutti chaos break ${fault} ${name} --for ${seconds}s`,
  act: (requestId, seconds) => {
    const amount = fault === 'slow' ? { ms: DELAY_MS } : {}
    return write(
      requestId,
      'POST',
      'chaos',
      { fault, forMs: Number(seconds) * 1_000, ...amount },
      { node: name },
    )
  },
})
