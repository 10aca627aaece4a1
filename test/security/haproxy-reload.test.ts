/** A configuration that HAProxy rejects is detected, and HAProxy does not keep serving the previous one. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../node/async/clock.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { startHaproxy } from '../../node/network/sites/haproxy/haproxy.ts'
import { SiteRequestCounts } from '../../node/network/sites/request-counts.ts'
import { freePort, responds } from '../contract/runtime-ports.ts'
import { HAPROXY } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { until } from '../harness/run-command.ts'

test('a failed reload reports a reason and releases the ports, until a valid configuration arrives', async () => {
  need(HAPROXY)
  const [http, https] = [await freePort(), await freePort()]
  const problems: (string | null)[] = []
  const haproxy = startHaproxy({
    requests: new SiteRequestCounts(),
    http: `127.0.0.1:${http}`,
    https: `127.0.0.1:${https}`,
    connectionsMax: 100,
    clock: systemClock(),
    log: silentLog,
    serve: socket => socket.destroy(),
    onProblem: problem => problems.push(problem),
  })
  const waitForPort = (isOpen: boolean) =>
    until(
      `the port to be ${isOpen ? 'open' : 'closed'}`,
      30_000,
      async () => (await responds('127.0.0.1', http)) === isOpen || null,
    )
  const update = (...pems: readonly string[]): void =>
    haproxy.update({ sites: [], certificates: new Map(pems.map(pem => ['example.com', pem])) })
  try {
    update()
    await waitForPort(true)
    update('no certificate')
    assert.match(
      await until('the failure', 30_000, () => problems.at(-1) ?? null),
      /reload failed: .*certificate/,
    )
    await waitForPort(false)
    const count = problems.length
    update('no certificate either')
    await until('the next attempt', 30_000, () => problems.length > count || null)
    assert.not.ok(problems.slice(count).includes(null), 'the daemon keeps the ports in the meantime')
    update()
    await waitForPort(true)
    await until('the problem to clear', 30_000, () => problems.at(-1) === null || null)
  } finally {
    haproxy.stop()
  }
})

test('a start that cannot bind reports the cause, and never makes the daemon close its ports', async () => {
  need(HAPROXY)
  const [http, https] = [await freePort(), await freePort()]
  const other = createServer().listen(http, '127.0.0.1')
  await once(other, 'listening')
  const problems: (string | null)[] = []
  const haproxy = startHaproxy({
    requests: new SiteRequestCounts(),
    http: `127.0.0.1:${http}`,
    https: `127.0.0.1:${https}`,
    connectionsMax: 100,
    clock: systemClock(),
    log: silentLog,
    serve: socket => socket.destroy(),
    onProblem: problem => problems.push(problem),
  })
  try {
    haproxy.update({ sites: [], certificates: new Map() })
    await until('the failure', 30_000, () => problems.at(-1) ?? null)
    assert.match(`${problems[0]}`, 'cannot bind socket')
  } finally {
    haproxy.stop()
    other.close()
  }
})

test.run()
