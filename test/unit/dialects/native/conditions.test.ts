/** The words for the states of pods and workloads. */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { PodView, WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import {
  podCondition,
  podHealth,
  workloadCondition,
} from '../../../../node/dialects/native/schema/conditions.ts'
import type { UpdateView } from '../../../../node/dialects/native/schema/updates.ts'
import { overdueAtMs } from '../../../../node/dialects/native/views/overdue.ts'
import type { ContainerStatus, Pod, Workload } from '../../../../scheduler/index.ts'
import { pod, workload } from '../../../harness/fake-cluster.ts'

const up: ContainerStatus = { name: 'main', image: 'nginx', runtimeId: '1', state: 'running', exitCode: null }
const down = (more: Partial<ContainerStatus>): Partial<PodView> => ({
  state: 'starting',
  health: 'unknown',
  failures: 3,
  containers: [{ ...up, state: 'waiting', ...more }],
})
const unready = [{ ...up, ready: false }]

const PODS: readonly (readonly [string, string, Partial<PodView>])[] = [
  ['passes its check', 'healthy', {}],
  ['has no check', 'running', { health: 'none' }],
  ['has no node', 'pending', { state: 'pending', health: 'unknown' }],
  ['pulls its image', 'preparing', { state: 'preparing', health: 'unknown' }],
  ['cannot pull its image', 'pull failed', down({ refusedFor: 'image' })],
  ['cannot run its command', 'start failed', down({ refusedFor: 'command' })],
  ['cannot be created', 'start failed', down({ trouble: { type: 'creation', text: 'no device' } })],
  ['lacks a secret', 'waiting', down({ trouble: { type: 'config', config: 'key' } })],
  ['has a crashing init container', 'restarting', down({ state: 'exited', exitCode: 1 })],
  ['has just started', 'starting', { health: 'starting', containers: unready }],
  ['never became ready', 'unhealthy', { health: 'starting', containers: unready, isOverdue: true }],
  ['is no longer ready', 'not ready', { containers: unready }],
  ['fails its health check', 'unhealthy', { health: 'unhealthy' }],
  ['crash-loops, and runs right now', 'restarting', { failures: 2, containers: [up] }],
  ['has one crashed container', 'restarting', { containers: [up, { ...up, state: 'exited', exitCode: 1 }] }],
  [
    'has a completed init container',
    'healthy',
    { containers: [up, { ...up, state: 'exited', exitCode: 0 }] },
  ],
  ['is frozen', 'paused', { containers: [{ ...up, isPaused: true }] }],
  ['finishes its connections', 'stopping', { isStopping: true }],
  ['is on a dead node', 'unknown', { isNodeDead: true, health: 'unknown' }],
  ['exited with code 0', 'completed', { state: 'succeeded' }],
  ['failed for good', 'failed', { ...down({ refusedFor: 'image' }), state: 'failed' }],
]

const none = { isConverged: false, healthy: 0, running: 0 }
const some = { isConverged: false, healthy: 1, running: 1 }
const pending = [{ slot: 2, reason: 'no node fits' }]
const batch = (state: 'running' | 'succeeded' | 'failed'): Partial<WorkloadView> => ({
  kind: 'batch',
  batch: { state, succeeded: 0, startedAtMs: 0, endedAtMs: null, reason: null },
})
const update = (state: UpdateView['state']) => ({ update: { state } as UpdateView })

const WORKLOADS: readonly (readonly [string, string, Partial<WorkloadView>])[] = [
  ['has all pods ready', 'healthy', {}],
  ['is a finished migration', 'completed', { running: 0 }],
  ['is a finished batch', 'completed', { ...batch('succeeded'), running: 0 }],
  ['is a running batch', 'running', batch('running')],
  ['is a batch between two slots', 'starting', { ...batch('running'), ...some, running: 0 }],
  ['is a batch that fits nowhere', 'pending', { ...batch('running'), ...none, pending }],
  ['is a failed batch', 'failed', { ...batch('failed'), ...none }],
  ['was stopped', 'stopped', { ...none, stopped: true, wanted: 0 }],
  ['was stopped, and has pods left', 'stopping', { stopped: true, wanted: 0 }],
  ['has a count of 0', 'scaled to zero', { ...none, wanted: 0, isConverged: true }],
  ['matches no node', 'no nodes', { ...none, wanted: 0, isConverged: true, kind: 'global' }],
  ['waits for a connection', 'asleep', { ...none, wanted: 0, isAsleep: true }],
  [
    'waits for its schedule',
    'scheduled',
    { template: { state: 'scheduled', nextRunAt: null, lastRun: null } },
  ],
  ['waits for a dependency', 'waiting', { ...none, pending, isBlocked: true }],
  ['fits nowhere', 'pending', { ...none, pending }],
  ['fits in part', 'degraded', { ...some, pending }],
  ['has one pod still starting', 'starting', { ...some, podConditions: { starting: 1 } }],
  ['has one pod not ready', 'degraded', { ...some, podConditions: { 'not ready': 1 } }],
  ['has one pod on a dead node', 'degraded', { ...some, podConditions: { unknown: 1 } }],
  ['has all pods on dead nodes', 'unknown', { ...none, podConditions: { unknown: 2 } }],
  ['has one failed pod', 'degraded', { ...some, failed: 1 }],
  ['has only failed pods', 'failed', { ...none, failed: 2 }],
  ['never became ready', 'unhealthy', { ...none, podConditions: { unhealthy: 2 } }],
  ['crash-loops', 'restarting', { failing: 1, podConditions: { restarting: 1 } }],
  ['crash-loops, as an older node reports it', 'restarting', { failing: 1 }],
  ['cannot pull its image', 'pull failed', { ...none, failing: 2, podConditions: { 'pull failed': 2 } }],
  ['moves a pod off a drained node', 'converging', { isConverged: false, podConditions: { starting: 1 } }],
  ['is being updated', 'updating', { ...some, ...update('updating') }],
  ['is being rolled back', 'rolling back', { ...update('rolling back'), podConditions: { restarting: 1 } }],
]

test('each pod is shown in the state that is true of it', () => {
  for (const [what, word, change] of PODS) assert.is(podCondition(pod(1, change)), word, `a pod that ${what}`)
  assert.is(
    podHealth(pod(1, { health: 'starting', failures: 2 })),
    'unhealthy',
    'a crash loop is not a start',
  )
})

test('each workload is shown in the state that is true of it', () => {
  for (const [what, word, change] of WORKLOADS)
    assert.is(workloadCondition(workload('web', 2, change)), word, `a workload that ${what}`)
})

test('the manual explains each word', () => {
  const page = readFileSync(new URL('../../../../cli/docs/reference/states.md', import.meta.url), 'utf8')
  for (const [, word] of [...PODS, ...WORKLOADS]) assert.ok(page.includes(`\`${word}\``), word)
})

test('a pod is overdue after the time that its checks allow, and after a minute at the earliest', () => {
  const check = (startPeriodMs: number) => ({ startPeriodMs, intervalMs: 1_000, threshold: 3 })
  const deadlineOf = (checks: object, health = 'starting'): number =>
    overdueAtMs(
      { generation: 1, spec: { pod: { containers: [{ name: 'main', ...checks }] } } } as unknown as Workload,
      {
        generation: 1,
        state: 'running',
        health,
        containers: [{ ...up, ready: false, startedAtMs: 5 }],
      } as unknown as Pod,
    )
  assert.is(deadlineOf({ readiness: check(0) }), 60_005)
  assert.is(deadlineOf({ readiness: check(600_000) }), 603_005)
  assert.is(deadlineOf({ readiness: check(0), startup: check(120_000) }), 126_005)
  assert.is(deadlineOf({ readiness: check(0) }, 'healthy'), Number.POSITIVE_INFINITY)
})

test.run()
