/** The query parameters of `kubectl logs`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  parseLogOptions,
  startOfOutput,
} from '../../../../../node/dialects/kubernetes/kinds/pods/streams/logs/log.ts'

const NOW_MS = Date.parse('2026-01-31T12:00:00Z')

const read = (query: Readonly<Record<string, string>>) =>
  parseLogOptions({ query } as Parameters<typeof parseLogOptions>[0], 'web', NOW_MS)

test('without parameters, all available output is returned', () => {
  assert.equal(read({}), {
    follow: false,
    isPrevious: false,
    timestamps: false,
    tail: null,
    sinceMs: 0,
    bytesMax: Number.POSITIVE_INFINITY,
  })
})

test('log parameters are parsed as by kube-apiserver', () => {
  const { follow, isPrevious, tail, sinceMs } = read({
    follow: 'true',
    previous: 'false',
    tailLines: '0',
    sinceSeconds: '60',
  })
  assert.equal([follow, isPrevious, tail, sinceMs], [true, false, 0, NOW_MS - 60_000])
  assert.is(read({ sinceTime: '2026-01-31T11:00:00Z' }).sinceMs, NOW_MS - 3_600_000)
})

test("invalid log parameters are rejected with kube-apiserver's messages", () => {
  const refusals = {
    'tailLines: Invalid value: -1: must be greater than or equal to 0': { tailLines: '-1' },
    'limitBytes: Invalid value: 0: must be greater than 0': { limitBytes: '0' },
    'at most one of `sinceTime` or `sinceSeconds` may be specified': {
      sinceTime: '2026-01-31T11:00:00Z',
      sinceSeconds: '1',
    },
    'parsing "few" of tailLines: invalid syntax': { tailLines: 'few' },
    'parsing time "now"': { sinceTime: 'now' },
  }
  for (const [text, query] of Object.entries(refusals))
    assert.throws(
      () => read(query as Record<string, string>),
      (thrown: Error) => thrown.message.includes(text),
      text,
    )
})

test('after a restart, the output of earlier runs is omitted', () => {
  const status = { name: 'main', image: null, runtimeId: 'a', state: 'running', exitCode: null } as const
  const pod = (restarts: number) => ({ containers: [{ ...status, startedAtMs: NOW_MS, restarts }] })
  assert.is(startOfOutput(pod(0), 'main'), 0, 'the first run is returned in full')
  const from = startOfOutput(pod(2), 'main')
  assert.ok(from < NOW_MS && from > NOW_MS - 1_000, 'the output begins just before the latest start')
  assert.is(startOfOutput(pod(2), 'other'), 0)
})

test.run()
