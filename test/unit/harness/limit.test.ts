import { spawn } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../harness/run-command.ts'
import { isGroupRunnable, readGroupCpuSeconds } from '../../harness/runner/cpu-time.ts'
import { watchLimit } from '../../harness/runner/limit.ts'
import { limitOf } from '../../harness/runner/schedule.ts'

test('a deadline stops a process by wall-clock time, regardless of its CPU time', () => {
  const check = watchLimit({ type: 'deadline', seconds: 60 })
  assert.is(check({ seconds: 60, cpuSeconds: 500 }), null)
  assert.is(check({ seconds: 61, cpuSeconds: 0 }), 'this did not end within 60 s')
})

test('a simulation that gets 2 % of a core runs until its CPU budget is used', () => {
  const check = watchLimit({ type: 'cpu', seconds: 100 })
  for (let seconds = 2; seconds <= 5_000; seconds += 2)
    assert.is(check({ seconds, cpuSeconds: seconds / 50 }), null)
  assert.is(check({ seconds: 5_002, cpuSeconds: 100.04 }), 'this used more than 100 s of CPU time')
})

test('a simulation that no longer uses CPU time is stopped as blocked', () => {
  const check = watchLimit({ type: 'cpu', seconds: 100 })
  assert.is(check({ seconds: 10, cpuSeconds: 9 }), null)
  assert.is(check({ seconds: 130, cpuSeconds: 9.1 }), null)
  assert.match(check({ seconds: 132, cpuSeconds: 9.1 }) ?? '', /is blocked/)
})

test('a simulation that waits for a core is not blocked', () => {
  const check = watchLimit({ type: 'cpu', seconds: 100 }, () => true)
  for (let seconds = 2; seconds <= 5_000; seconds += 2) assert.is(check({ seconds, cpuSeconds: 0.1 }), null)
})

test('simulations have a CPU budget in every tier, and other tests a deadline', () => {
  const files = [
    'test/simulation/first-seeds.test.ts',
    'test/simulation/mutants.test.ts',
    'test/unit/raft/random-cluster.test.ts',
    'test/cluster/failover.test.ts',
  ]
  assert.equal(
    files.map(file => limitOf([file]).type),
    ['cpu', 'cpu', 'cpu', 'deadline'],
  )
})

test('the CPU time and the state of a process group include its running children', async () => {
  const script = `"$0" -e 'for (;;);' & wait`
  const pid = spawn('/bin/sh', ['-c', script, process.execPath], { detached: true, stdio: 'ignore' })
    .pid as number
  try {
    await until('the CPU time of the child to be counted', 60_000, () =>
      (readGroupCpuSeconds(pid) ?? 0) >= 0.2 ? true : null,
    )
    await until('the child to be runnable', 60_000, () => isGroupRunnable(pid) || null)
    process.kill(-pid, 'SIGSTOP')
    await until('the group to stop', 60_000, () => !isGroupRunnable(pid) || null)
  } finally {
    process.kill(-pid, 'SIGKILL')
  }
})

test.run()
