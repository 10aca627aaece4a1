/** What a reader can change, with the command that does the same. */
import type { FaultName } from '../../../node/dialects/native/chaos/schema.ts'
import type { NodeView, WorkloadView } from '../../../node/dialects/native/schema.ts'
import type { TokenView } from '../../../node/dialects/native/schema-access.ts'
import type { Change } from '../parts/ask.tsx'
import { write } from './request.ts'

const at = (kind: 'workloads' | 'nodes', name: string, verb: string): string =>
  `${kind}/${encodeURIComponent(name)}/${verb}`

export const scale = ({ name, spec }: WorkloadView): Change => ({
  title: `Scale ${name}`,
  text: 'Pods start or stop until there are as many. No other pod restarts.',
  verb: 'Scale',
  field: { label: 'Pods', value: String(spec.count) },
  command: count => `tutti scale ${name}=${count}`,
  act: (requestId, count) =>
    write(requestId, 'POST', at('workloads', name, 'scale'), { count: Number(count) }),
})

/** Starts a stopped one. */
export const restart = ({ name, stopped }: WorkloadView): Change => ({
  title: `${stopped ? 'Start' : 'Restart'} ${name}`,
  text: stopped
    ? 'It runs again as before it was stopped.'
    : 'Its pods are replaced, a few at a time, as in an update.',
  verb: stopped ? 'Start' : 'Restart',
  command: () => `tutti restart ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'restart')),
})

/** Of a batch with a schedule or parameters. */
export const dispatch = ({ name }: WorkloadView): Change => ({
  title: `Run ${name} now`,
  text: 'One more run begins. The schedule stays as it is.',
  verb: 'Run',
  command: () => `tutti dispatch ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'run')),
})

export const stop = ({ name, template }: WorkloadView): Change => ({
  title: `Stop ${name}`,
  text: template
    ? 'No run begins by itself until you start it again.'
    : 'All its pods stop. It stays here until you start it again.',
  verb: 'Stop',
  isDangerous: true,
  command: () => `tutti stop ${name}`,
  act: requestId => write(requestId, 'POST', at('workloads', name, 'stop')),
})

export const remove = ({ name }: WorkloadView): Change => ({
  title: `Remove ${name}`,
  text: 'Its pods stop, and its definition and history are deleted. Volumes stay.',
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
  resume: ['Resume', 'The update goes on.'],
  promote: ['Promote', 'The new pods are good: the others follow.'],
  abort: ['Abort', 'The pods go back to the version before.'],
} as const

/** Steers an update that goes on. */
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
  text: 'It gets pods again.',
  verb: 'Activate',
  command: () => `tutti activate ${name}`,
  act: requestId => write(requestId, 'POST', at('nodes', name, 'activate')),
})

export const revoke = ({ id, name }: TokenView): Change => ({
  title: `Revoke ${name ?? id}`,
  text: 'The token and the sessions that came from it stop working at once.',
  verb: 'Revoke',
  isDangerous: true,
  command: () => `tutti token revoke ${id}`,
  act: requestId => write(requestId, 'DELETE', `tokens/${encodeURIComponent(id)}`),
})

const FAULTS: Readonly<Record<FaultName, string>> = {
  kill: 'Its program ends without a word. Its containers run on, but nobody hears of them.',
  pause: 'Its program stands still.',
  'cut-off': 'No message reaches it or leaves it.',
  slow: 'Its messages are late.',
  'disk-full': 'It behaves as with a full disk, and gets no new pods.',
  clock: 'Its clock is wrong.',
  'kill-container': 'One of its containers is killed.',
}
const LATE_MS = 200

export const breakNode = (name: string, fault: FaultName, verb: string): Change => ({
  title: `${verb}: ${name}`,
  text: FAULTS[fault],
  verb,
  isDangerous: true,
  field: { label: 'For how many seconds', value: '20' },
  command: seconds => `tutti chaos break ${fault} ${name} --for ${seconds}s`,
  act: (requestId, seconds) => {
    const amount = fault === 'slow' ? { ms: LATE_MS } : {}
    return write(
      requestId,
      'POST',
      'chaos',
      { fault, forMs: Number(seconds) * 1_000, ...amount },
      { node: name },
    )
  },
})
