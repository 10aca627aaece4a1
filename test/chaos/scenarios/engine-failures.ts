/** Container engine failures. Each must be reported with a clear reason, and must not affect other workloads. */
import * as assert from 'uvu/assert'
import { until } from '../../harness/run-command.ts'
import type { LabCluster } from '../cluster.ts'

/** The lab cannot reach a registry, so an image that no engine has cannot be pulled. */
export const imageIsMissing = async (cluster: LabCluster): Promise<void> => {
  const host = cluster.lab.host(2)
  const done = await host.tutti([
    'run',
    '--name',
    'ghost',
    '--count',
    '1',
    '--image',
    'no-such-image:1',
    '--timeout',
    '15s',
  ])
  assert.is(done.code === 0, false, 'deploying a workload with a missing image fails')
  const reasons = (await cluster.pods(host))
    .filter(pod => pod.name.startsWith('ghost.'))
    .map(pod => pod.reason ?? '')
  assert.ok(
    reasons.some(reason => /no-such-image/.test(reason)),
    `ps shows the reason: ${reasons.join(' | ')}`,
  )
  const explained = await host.tutti(['explain', 'ghost.1'])
  assert.match(explained.stdout, /no-such-image/)
  assert.is((await host.tutti(['rm', 'ghost'])).code, 0)
  await cluster.healthy('web', 10, host, 20_000)
}

/** The engine hangs and later resumes. The daemon must keep running and report the problem. */
export const engineHangs = async (cluster: LabCluster): Promise<void> => {
  const host = cluster.lab.host(3)
  const pidBefore = host.nodePid()
  host.signalEngine('SIGSTOP')
  try {
    await until(
      'doctor to report the runtime failure',
      30_000,
      async () =>
        /runtime\s+\S+ failure/.test((await host.tutti(['doctor', '--timeout', '20s'])).stdout) ? true : null,
      () => host.nodeLog(),
      500,
    )
    assert.is(
      (
        await host.tutti([
          'run',
          '--name',
          'while-frozen',
          '--count',
          '0',
          '--image',
          'busybox:latest',
          '--detach',
        ])
      ).code,
      0,
      'writes still succeed',
    )
  } finally {
    host.signalEngine('SIGCONT')
  }
  await cluster.healthy('web', 10, host, 60_000)
  assert.is(host.nodePid(), pidBefore, 'the daemon was not restarted')
}
