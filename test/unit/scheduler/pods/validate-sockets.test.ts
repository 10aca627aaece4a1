/** Validation of the settings for socket activation. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ContainerSpec, type SocketFile, validateSpec } from '../../../../scheduler/index.ts'
import { spec } from '../fixtures.ts'

const tcp = { name: 'http', container: 0, host: 80, protocol: 'tcp' } as const
const udp = { name: 'dns', container: 0, host: 53, protocol: 'udp' } as const

const problems = (facts: Partial<ContainerSpec>): readonly string[] =>
  validateSpec(
    spec({}, { image: null, command: ['serve'], socketActivation: true, ports: [tcp], ...facts }),
  ).map(({ path }) => path.replace('pod.containers[0].', ''))

const VALID: readonly Partial<ContainerSpec>[] = [
  {},
  { socketActivation: 'all', ports: [udp] },
  { ports: [], socketFiles: { '/run/a.sock': { mode: 0o600, type: 'packet' }, '@a': {} } },
  {
    startsForEachConnection: true,
    connectionsMax: 1,
    socketStreams: ['stdin'],
    ports: [tcp, { ...tcp, name: 'b', host: 81 }],
  },
  // The command opens this port itself.
  { startsForEachConnection: true, ports: [tcp, udp] },
]

for (const facts of VALID)
  test(`${JSON.stringify(facts)} is accepted`, () => {
    assert.equal(problems(facts), [])
  })

const file = (path: string, settings: SocketFile = {}) => ({ socketFiles: { [path]: settings } })
const INVALID: readonly (readonly [Partial<ContainerSpec>, string])[] = [
  [{ ports: [udp] }, 'socketActivation'],
  [{ ports: [udp], socketActivation: 'all', startsForEachConnection: true }, 'startsForEachConnection'],
  [{ ...file('/run/a', { type: 'fifo' }), startsForEachConnection: true }, 'startsForEachConnection'],
  [{ connectionsMax: 1 }, 'connectionsMax'],
  [{ startsForEachConnection: true, connectionsMaxPerSource: 0 }, 'connectionsMaxPerSource'],
  [{ startsForEachConnection: true, stdin: 'open' }, 'stdin'],
  [{ ...file('/run/a'), socketStreams: ['stdin'] }, 'socketStreams'],
  [file('run/a'), 'socketFiles'],
  [file('/run/../a'), 'socketFiles'],
  [file('/run/'), 'socketFiles'],
  [file('@a', { type: 'fifo' }), 'socketFiles'],
  [file(`/${'a'.repeat(107)}`), 'socketFiles'],
  [file('/run/a', { user: 'a:b' }), 'socketFiles'],
  [file('/run/a', { mode: 0o1777 }), 'socketFiles.mode'],
]

for (const [facts, path] of INVALID)
  test(`${JSON.stringify(facts).slice(0, 100)} is rejected`, () => {
    assert.equal(problems(facts), [path])
  })

test('socket settings require socketActivation', () => {
  for (const facts of [
    file('/run/a'),
    { socketStreams: ['stdin'] },
    { startsForEachConnection: true },
  ] as const) {
    const { socketActivation: _, ...container } = spec({}, { image: null, command: ['a'], ...facts }).pod
      .containers[0]!
    const paths = validateSpec(spec({}, container)).map(({ path }) => path)
    assert.equal(paths, [`pod.containers[0].${Object.keys(facts)[0]}`])
  }
})

test.run()
