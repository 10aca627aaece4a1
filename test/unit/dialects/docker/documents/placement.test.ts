/** Classic Swarm's scheduling expressions in `docker create` and `docker build`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readSwarmRules } from '../../../../../node/dialects/docker/containers/documents/placement.ts'
import { compilePattern } from '../../../../../scheduler/index.ts'

const workloadName = (container: string): string => (container === '4f2a' ? 'db' : container)
const read = (env: readonly string[], facts: Partial<Parameters<typeof readSwarmRules>[0]> = {}) =>
  readSwarmRules({ env, labels: {}, ...facts }, workloadName)
const constraints = (...texts: readonly string[]) =>
  read(texts.map(text => `constraint:${text}`)).place.constraints.map(
    ({ attribute, operator, values, hard, negated }) =>
      `${attribute} ${negated ? '! ' : ''}${operator} ${values.join(',')}${hard ? '' : ' soft'}`,
  )

test('constraints match node labels, node names and engine attributes', () => {
  assert.equal(constraints('storage==ssd', 'region!=us-east', 'node==ash', 'ostype==linux'), [
    'storage == ssd',
    'region != us-east',
    'node.name == ash',
    'node.os == linux',
  ])
  assert.equal(constraints('storagedriver==overlay2', 'kernelversion==6.1', 'operatingsystem!=Debian 12'), [
    'node.storage == overlay2',
    'node.kernel == 6.1',
    'node.system != Debian 12',
  ])
})

test('a soft constraint has a ~ after its operator', () => {
  assert.equal(constraints('storage==~ssd', 'storage!=~ssd'), ['storage == ssd soft', 'storage != ssd soft'])
})

test('values may be globs and regular expressions', () => {
  assert.equal(constraints('region==us*', 'region!=us*', 'region==/us-(east|west)/', 'node!=~/^old/'), [
    'region regex ^us.*$',
    'region ! regex ^us.*$',
    'region regex us-(east|west)',
    'node.name ! regex ^old soft',
  ])
})

test('a regular expression may ignore case', () => {
  const [constraint] = read(['constraint:node==/(?i)^Ash[a-c\\d]$/']).place.constraints
  const compiled = compilePattern(constraint!.values[0]!)
  assert.ok(compiled.ok, 'the scheduler can compile the pattern')
  for (const name of ['ashb', 'ASHB', 'aSh7']) assert.ok(compiled.ok && compiled.matches(name), name)
  assert.not.ok(compiled.ok && compiled.matches('ashd'), 'ashd does not match')
})

test('affinities select by container, image and container label', () => {
  const { podAffinity } = read([
    'affinity:container==4f2a',
    'affinity:container!=web',
    'affinity:image==~redis',
    'affinity:com.example.tier==front*',
  ]).place
  assert.equal(
    podAffinity!.map(({ selector, atLeast, atMost, hard }) => {
      const [one] = selector === 'self' ? [] : selector
      return [one?.attribute, one?.operator, one?.values[0], atLeast, atMost, hard]
    }),
    [
      ['pod.workload', '==', 'db', 1, undefined, true],
      ['pod.workload', '==', 'web', undefined, 0, true],
      ['pod.image', '==', 'redis', 1, undefined, false],
      ['com.example.tier', 'regex', '^front.*$', 1, undefined, true],
    ],
  )
})

test('a container is co-located with its VolumesFrom containers', () => {
  const { podAffinity = [] } = read([], { volumesFrom: ['data:ro', '/4f2a', 'data'] }).place
  assert.equal(
    podAffinity.map(({ selector }) => selector !== 'self' && selector[0]?.values[0]),
    ['data', 'db'],
  )
  assert.equal(read(['A=1'], {}).place, { constraints: [] })
})

test('expressions move from the environment to the labels, after the existing ones', () => {
  const labels = { team: 'a', 'com.docker.swarm.constraints': '["zone==eu"]' }
  const env = ['A=constraint:x==y', 'constraint:disk==ssd', 'reschedule:on-node-failure', 'URL=http://a']
  const placed = read(env, { labels })
  assert.equal(placed.env, ['A=constraint:x==y', 'URL=http://a'])
  assert.equal(placed.labels, {
    team: 'a',
    'com.docker.swarm.constraints': '["zone==eu","disk==ssd"]',
    'com.docker.swarm.reschedule-policies': '["on-node-failure"]',
  })
  assert.equal(
    placed.place.constraints.map(({ attribute }) => attribute),
    ['zone', 'disk'],
  )
  const again = read(placed.env, { labels: placed.labels })
  assert.equal(again, placed, 'parsing is idempotent')
})

test('a whitelist becomes a constraint on node names', () => {
  const { constraints: found } = read(['whitelist:node==ash|birch']).place
  assert.equal(found, [
    { attribute: 'node.name', operator: 'in', values: ['ash', 'birch'], hard: true, weight: 1 },
  ])
})

test('the reschedule policy sets whether pods of a failed node are replaced', () => {
  assert.equal(read(['reschedule:off']).unreachable, { replaceAfterMs: null })
  assert.equal(read(['reschedule:on-node-failure']).unreachable, { replaceAfterMs: 0 })
  assert.is(read([]).unreachable, undefined)
})

test("invalid expressions fail with Swarm's messages", () => {
  const errors: readonly (readonly [string, string])[] = [
    ['constraint:storage=ssd', 'One of operator ==, != is expected'],
    ['constraint:a==ssd', "Key 'a' is invalid"],
    ['affinity:1x==ssd', "Key '1x' is invalid"],
    ['constraint:storage==', "Value '' is invalid"],
    ['constraint:storage==a,b', "Value 'a,b' is invalid"],
    ['reschedule:sometimes', 'invalid reschedule policy: sometimes'],
  ]
  for (const [text, message] of errors)
    assert.throws(
      () => read([text]),
      (thrown: Error) => thrown.message === message,
    )
  const both = { labels: { 'com.docker.swarm.reschedule-policies': '["off"]' } }
  assert.throws(() => read(['reschedule:off'], both), /^too many reschedule policies$/)
})

test.run()
