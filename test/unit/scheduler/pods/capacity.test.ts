import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { container, World } from '../fixtures.ts'

const GIB = 2 ** 30

const reserving = (name: string, gib: number, facts: Partial<ContainerSpec> = {}): ContainerSpec =>
  container({ name, resources: { cpuMillis: gib * 100, memoryBytes: gib * GIB }, ...facts })

const reservedBy = (...containers: readonly ContainerSpec[]): number => {
  const world = new World().init('ash').apply({ count: 1, pod: { labels: {}, containers } })
  const { memoryBytes, cpuMillis } = world.settle().slot('web.1').resources
  assert.is(cpuMillis * GIB, memoryBytes * 100, 'CPU is counted like memory')
  return memoryBytes / GIB
}

test('a pod reserves the sum of its containers, or its largest init container if that is more', () => {
  assert.is(reservedBy(reserving('main', 1), reserving('log', 2, { role: 'sidecar' })), 3)
  const [small, large] = [reserving('small', 1, { role: 'init' }), reserving('large', 3, { role: 'init' })]
  assert.is(reservedBy(small, reserving('main', 2)), 2)
  assert.is(reservedBy(small, large, reserving('main', 2)), 3)
})

test("a sidecar's reservation adds to those of init containers declared after it", () => {
  const init = reserving('prepare', 2, { role: 'init' })
  const proxy = reserving('proxy', 1, { role: 'sidecar' })
  assert.is(reservedBy(proxy, init, reserving('main', 1)), 3)
  assert.is(reservedBy(init, proxy, reserving('main', 1)), 2)
})

test('an internal port is allocated no host port', () => {
  const ports = [
    { name: 'admin', container: 81, host: null, protocol: 'tcp', internal: true },
    { name: 'http', container: 80, host: null, protocol: 'tcp' },
  ] as const
  const world = new World().init('ash').apply({ count: 1 }, { ports }).settle()
  assert.equal(
    world.slot('web.1').ports.map(({ name, host }) => [name, host]),
    [['http', 20_000]],
  )
})

test.run()
