import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActorSystem } from '../../../node/actor/system.ts'
import { type ProbeEvent, probeActor } from '../../../node/agent/container/probe.actor.ts'
import type { ProbeResult } from '../../../node/agent/prober/prober.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { HealthCheck } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const target = {
  key: { cluster: 'c', node: 'n', pod: 'p', podName: 'web.1', container: 'main' },
  address: '127.0.0.1',
  ports: {},
}

const checkWith = (over: Partial<HealthCheck> = {}): HealthCheck =>
  ({
    type: 'tcp',
    port: 'http',
    intervalMs: 2_000,
    timeoutMs: 500,
    startPeriodMs: 0,
    threshold: 3,
    ...over,
  }) as HealthCheck

const flush = () => new Promise(resolve => setImmediate(resolve))

/** Runs a check for `forMs`, with results that depend on time. Returns the times of the probes, and the verdicts. */
const watch = async (
  check: HealthCheck,
  passes: (atMs: number) => boolean,
  forMs: number,
  canProbe: (atMs: number) => boolean = () => true,
) => {
  const clock = virtualClock()
  const probedAt: number[] = []
  const verdicts: string[] = []
  const prober = {
    async probe(): Promise<ProbeResult> {
      probedAt.push(clock.monotonicMs())
      const result = { ok: passes(clock.monotonicMs()), text: 'no answer' }
      return canProbe(clock.monotonicMs()) ? result : { ...result, isSkipped: true }
    },
  }
  const owner = {
    path: 'owner',
    send: (fact: ProbeEvent) => void verdicts.push(`${clock.monotonicMs()} ${fact.verdict}`),
  }
  const system = createActorSystem({ clock, random: () => 0, log: silentLog })
  system.spawn('probe', () => probeActor({ check, target, runtimeId: 'r1', ageMs: 0, prober, owner }))
  for (let elapsedMs = 0; elapsedMs < forMs; elapsedMs += 10) {
    await flush()
    clock.advance(10)
  }
  system.stop()
  return { probedAt, verdicts }
}

test('the first probe runs at once, and probes repeat quickly until the first success', async () => {
  const { probedAt, verdicts } = await watch(checkWith({ intervalMs: 10_000 }), atMs => atMs >= 700, 1_500)
  assert.is(probedAt[0], 0)
  assert.ok(probedAt.every((atMs, n) => n === 0 || atMs - (probedAt[n - 1] ?? 0) <= 150))
  assert.is(verdicts.at(-1), '750 healthy')
})

test('after the first success, probes follow the interval', async () => {
  const { probedAt } = await watch(checkWith({ intervalMs: 1_000 }), () => true, 3_500)
  assert.equal(probedAt, [0, 1_000, 2_000, 3_000])
})

test('failures within the start period do not count', async () => {
  const check = checkWith({ startPeriodMs: 5_000, intervalMs: 500, threshold: 2 })
  const { verdicts } = await watch(check, () => false, 4_900)
  assert.equal(verdicts, ['0 failing'])
})

test('after the start period, `threshold` failures an interval apart make the container unhealthy', async () => {
  const check = checkWith({ startPeriodMs: 3_000, intervalMs: 1_000, threshold: 3 })
  const { verdicts } = await watch(check, () => false, 5_500)
  assert.equal(verdicts, ['0 failing', '5100 unhealthy'])
})

test('quick initial probes do not reach the threshold sooner', async () => {
  const check = checkWith({ startPeriodMs: 0, intervalMs: 2_000, threshold: 3 })
  const { verdicts } = await watch(check, () => false, 4_500)
  assert.equal(verdicts, ['0 failing', '4200 unhealthy'])
})

test('a success ends the start period early', async () => {
  const check = checkWith({ startPeriodMs: 60_000, intervalMs: 1_000, threshold: 2 })
  const { verdicts } = await watch(check, atMs => atMs < 1_500, 4_000)
  assert.equal(verdicts, ['0 healthy', '3000 unhealthy'])
})

test('probes that are skipped during an engine outage do not count as failures', async () => {
  const check = checkWith({ intervalMs: 1_000, threshold: 2 })
  const isEngineDown = (atMs: number) => atMs >= 1_500 && atMs < 9_500
  const { verdicts } = await watch(
    check,
    atMs => atMs < 1_500,
    12_000,
    atMs => !isEngineDown(atMs),
  )
  assert.equal(verdicts, ['0 healthy', '11000 unhealthy'])
})

test('a success resets the failure count', async () => {
  const check = checkWith({ intervalMs: 1_000, threshold: 2 })
  const { verdicts } = await watch(check, atMs => Math.floor(atMs / 1_000) % 2 === 0, 8_000)
  assert.equal(verdicts, ['0 healthy'])
})

test('an unhealthy container that recovers is reported healthy', async () => {
  const check = checkWith({ intervalMs: 1_000, threshold: 2 })
  const { verdicts } = await watch(check, atMs => atMs < 500 || atMs >= 3_000, 4_000)
  assert.equal(verdicts, ['0 healthy', '2000 unhealthy', '3000 healthy'])
})

test.run()
