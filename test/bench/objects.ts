/**
 * Measures request latency while 10,000 objects of another kind exist. The HTTP server and `apply` are real; the log is
 * in memory.
 */
import { closeAll } from '../harness/api/api-cluster.ts'
import { addWidget, REQUESTS, startWithWidgets } from '../harness/api/many-objects.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const OBJECT_COUNT = 10_000
const WARM_UP_ROUNDS = 10
const ROUNDS = 100

const median = (values: readonly number[] = []): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1]!

export const benchObjects = async ({ trials }: BenchOptions, report: Report): Promise<void> => {
  report.note(
    `median latency with ${OBJECT_COUNT} objects of another kind in the same namespace; peer: a node without them`,
  )
  const sides = [
    { one: await startWithWidgets(OBJECT_COUNT), times: new Map<string, number[]>() },
    { one: await startWithWidgets(0), times: new Map<string, number[]>() },
  ] as const
  for (let round = -WARM_UP_ROUNDS; round < (trials ?? ROUNDS); round++)
    for (const [name, request] of Object.entries(REQUESTS))
      for (const { one, times } of round % 2 === 0 ? sides : sides.toReversed()) {
        // A write to the large kind before each request invalidates caches that are keyed by table version.
        if (one === sides[0].one) addWidget(one, `more-${one.world.log.state.index}`)
        const startedMs = performance.now()
        await request(one, Math.abs(round))
        if (round >= 0) times.set(name, [...(times.get(name) ?? []), performance.now() - startedMs])
      }
  await closeAll()
  for (const name of Object.keys(REQUESTS))
    report.rows(rowOf(`${name} ms`, 1, median(sides[0].times.get(name)), median(sides[1].times.get(name))))
}
