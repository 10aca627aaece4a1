import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findBlockers } from '../../../../cli/apply/orphans.ts'
import { parseDesired, planHandover, type Steps } from '../../../../cli/apply/port-handover.ts'
import { parseWorkload } from '../../../../node/dialects/native/workload-file.ts'

type Files = Readonly<Record<string, readonly string[]>>

/** Workloads by name, with ports such as `8601:80`, as a compose file has them. */
const desiredFrom = (files: Files) =>
  parseDesired(
    Object.entries(files).map(([name, ports]) => ({
      name,
      value: { name, pod: { containers: [{ name: 'main', image: 'x', ports }] } },
      isStopped: false,
      at: 'compose.yaml:1',
      opensEverywhere: true,
    })),
  )

const stepsOf = (before: Files, after: Files, leaving: readonly string[] = []) => {
  const current = [...desiredFrom(before)].map(([name, { spec }]) => ({ name, spec }))
  return planHandover(desiredFrom(after), current, new Set(leaving))
}

/** Returns the node ports that are published in a step. */
const openIn = (steps: Steps | undefined, step: 'before' | 'between' | 'after') => {
  const parsed = parseWorkload(steps?.[step])
  assert.ok(parsed.ok, `${step} is a workload: ${JSON.stringify(parsed)}`)
  return (parsed.spec.service?.ports ?? []).flatMap(({ nodePort }) => nodePort ?? [])
}

test('a service takes over the port of a removed service in the last step', () => {
  const steps = stepsOf({ web: ['8601:80'] }, { frontend: ['8601:80', '8602:81'] }, ['web'])
  assert.equal([...steps.keys()], ['frontend'])
  const frontend = steps.get('frontend')
  assert.equal([openIn(frontend, 'before'), openIn(frontend, 'after')], [[8602], [8601, 8602]])
})

test('two services swap their ports, and each keeps its own until the handover', () => {
  const steps = stepsOf(
    { a: ['8601:80'], b: ['8602:80', '8603:80'] },
    { a: ['8602:80'], b: ['8601:80', '8603:80'] },
  )
  const [a, b] = [steps.get('a'), steps.get('b')]
  assert.equal([openIn(a, 'before'), openIn(b, 'before')], [[8601], [8602, 8603]])
  assert.equal([openIn(a, 'between'), openIn(b, 'between')], [[], [8603]])
  assert.equal([openIn(a, 'after'), openIn(b, 'after')], [[8602], [8601, 8603]])
})

test('there is no handover while the owner keeps its port, or when no port moves', () => {
  const files: Files = { web: ['8601:80'], api: ['8602:80'] }
  assert.is(stepsOf(files, files).size, 0)
  assert.is(stepsOf(files, { frontend: ['8601:80'] }).size, 0, 'web is not to be removed')
  assert.is(stepsOf(files, { ...files, other: ['8601:80'] }).size, 0, 'web is in the file, with its port')
})

test('a removed service stops first if the new one needs its volume or host port', () => {
  const podOf = (fields: object) => {
    const parsed = parseWorkload({
      name: 'db',
      pod: { containers: [{ name: 'main', image: 'x', ...fields }] },
    })
    assert.ok(parsed.ok, JSON.stringify(parsed))
    return parsed.spec
  }
  const data = podOf({ mounts: [{ path: '/d', volume: 'data' }] })
  const port = podOf({ ports: ['127.0.0.1:8601:80'] })
  const leaving = [
    { name: 'db', spec: data },
    { name: 'web', spec: port },
    { name: 'job', spec: podOf({}) },
  ]
  const namesFor = (...pods: readonly (typeof data)[]) =>
    findBlockers(
      leaving,
      pods.map(({ pod }) => pod),
    ).map(({ name }) => name)
  assert.equal(namesFor(data), ['db'])
  assert.equal(namesFor(data, port), ['db', 'web'])
  assert.equal(namesFor(podOf({})), [])
})

test.run()
