import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  buildReport,
  type ContainerView,
  healthOf,
  laterState,
  reasonOf,
  stateOf,
} from '../../../node/agent/container/container-view.ts'
import type { PodId } from '../../../scheduler/index.ts'

const view = (over: Partial<ContainerView> = {}): ContainerView => ({
  name: 'main',
  image: null,
  phase: 'running',
  runtimeId: 'r1',
  exitCode: null,
  health: 'none',
  restarts: 0,
  failures: 0,
  blockedPorts: [],
  reason: null,
  hasStarted: true,
  isReady: null,
  startedAtMs: 5,
  endedAtMs: null,
  outOfMemory: false,
  ...over,
})

test('a pod is running once all containers have started, and until then follows the most advanced one', () => {
  assert.is(stateOf([view({ phase: 'waiting' })]), 'assigned')
  assert.is(stateOf([view({ phase: 'preparing' }), view({ phase: 'waiting' })]), 'preparing')
  assert.is(stateOf([view(), view({ phase: 'waiting' })]), 'starting')
  assert.is(stateOf([view(), view({ phase: 'done' })]), 'running')
  assert.is(stateOf([view({ phase: 'delayed', runtimeId: null })]), 'starting')
  assert.is(stateOf([view({ phase: 'delayed' })]), 'running')
})

test('the state of a pod never regresses', () => {
  assert.is(laterState('running', 'preparing'), 'running')
  assert.is(laterState('assigned', 'running'), 'running')
  assert.is(laterState('stopped', 'running'), 'stopped')
})

test('the health of a pod is that of its least healthy container', () => {
  assert.is(healthOf([view(), view()]), 'none')
  assert.is(healthOf([view(), view({ health: 'healthy' })]), 'healthy')
  assert.is(healthOf([view({ health: 'healthy' }), view({ health: 'starting' })]), 'starting')
  assert.is(healthOf([view({ health: 'unhealthy' }), view({ health: 'starting' })]), 'unhealthy')
})

test('containers are named in the reason only where there are several', () => {
  assert.is(reasonOf([view()]), null)
  assert.is(reasonOf([view({ reason: 'pulling nginx' })]), 'pulling nginx')
  const several = [view({ reason: 'one' }), view({ name: 'side' }), view({ name: 'log', reason: 'two' })]
  assert.is(reasonOf(several), 'main: one; log: two')
})

test('a report sums the restarts and has the state of each container', () => {
  const views = [
    view({ restarts: 2 }),
    view({ name: 'side', phase: 'delayed', exitCode: 3, restarts: 1 }),
    view({ name: 'late', phase: 'waiting', runtimeId: null }),
  ]
  const report = buildReport({ id: 'p1' as PodId, state: 'running', reason: null }, views)
  assert.is(report.restarts, 3)
  assert.equal(
    report.containers.map(({ name, state, exitCode }) => [name, state, exitCode]),
    [
      ['main', 'running', null],
      ['side', 'exited', 3],
      ['late', 'waiting', null],
    ],
  )
})

test('the reason in a report is truncated to 1,000 characters', () => {
  const { reason } = buildReport({ id: 'p1' as PodId, state: 'failed', reason: 'no '.repeat(100_000) }, [])
  assert.is(reason?.length, 1_000)
})

test.run()
