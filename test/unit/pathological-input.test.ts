/**
 * Parsing user input must take time and memory linear in its length (no ReDoS, no "billion laughs"). Each case takes
 * seconds or gigabytes with a naive regular expression or expansion.
 */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isCompose } from '../../cli/workload-yaml.ts'
import { expandAll } from '../../node/agent/assignments/variables.ts'
import { sitePath } from '../../node/api/manifests/site-names.ts'
import { Failure, hasCode } from '../../node/diagnostics/errors.ts'
import { imagesIn } from '../../node/dialects/docker/images/build/dockerfile.ts'
import { constraintWarnings } from '../../node/dialects/docker/swarm/services/place.ts'
import { withVariables } from '../../node/dialects/docker/swarm/services/templates.ts'
import { parseSchedule } from '../../node/dialects/kubernetes/kinds/controllers/cronjobs/parse-schedule.ts'
import { canonicalQuantity } from '../../node/dialects/kubernetes/validation/decode.ts'
import { matchesGlob } from '../../node/runtime/images/glob.ts'
import { credentialsFor } from '../../node/runtime/images/keyring.ts'
import { isKeyOf } from '../../node/runtime/images/name.ts'
import { compilePattern, validateSpec } from '../../scheduler/index.ts'
import { spec } from '../harness/api/world.ts'

const CPU_MS_MAX = 500
const many = (text: string, count = 100_000): string => text.repeat(count)

const SERVICE = { name: 'web', labels: { long: many('x') } }
const doubling = (line: (name: string, last: string) => string): readonly string[] =>
  Array.from({ length: 28 }, (_, number) => line(`A${number + 1}`, `A${number}`))

const withMount = (path: string) => {
  const { pod, ...rest } = spec('web')
  const mounts = [{ path, source: { emptyDir: 'data' } }]
  return { ...rest, pod: { ...pod, containers: [{ ...pod.containers[0]!, mounts }] } }
}

const CASES: Readonly<Record<string, () => unknown>> = {
  'nested repeats of an empty group': () => compilePattern(`${many('(', 5)}${many('){63}', 5)}`),
  'the path of a mount': () => validateSpec(withMount(`${many('/')}a`)),
  'the path of a site': () => sitePath(`${many('/')}a`, false),
  'a Swarm constraint': () => constraintWarnings([`a==${many(' ', 2_000)}b${many(' ')}\nc`]),
  'unclosed Swarm placeholders': () => withVariables(many('{{ '), 'Env', SERVICE),
  'the schedule of a CronJob': () => [parseSchedule(`@every ${many('1', 3_000)}`), parseSchedule(many('1'))],
  'a Kubernetes quantity': () => canonicalQuantity(`0.${many('1', 3_000_000)}`),
  'unclosed arguments in a Dockerfile': () => imagesIn(`FROM ${many('${a:-', 50_000)}`, {}),
  'wildcards in the key of a pull secret': () =>
    credentialsFor([[`${many('*a', 9)}b.test`, 1]], `${many('a', 40)}.test/app`),
  'brackets in the key of a pull secret': () => credentialsFor([[`${many('[')}.test`, 1]], 'a.test/app'),
  'slashes in the key of a pull secret': () => isKeyOf(`${many('/')}\n`, 'a.test'),
  'blank lines in a workload file': () => isCompose(many('\n')),
}

for (const [name, run] of Object.entries(CASES))
  test(`pathological input takes little CPU time: ${name}`, () => {
    const before = process.cpuUsage()
    try {
      run()
    } catch (thrown) {
      if (!(thrown instanceof Failure)) throw thrown
    }
    const { user, system } = process.cpuUsage(before)
    assert.ok(user + system < CPU_MS_MAX * 1_000, `it took ${Math.round((user + system) / 1_000)} ms`)
  })

test('container environment variables that expand exponentially are rejected', () => {
  const variables = doubling((name, last) => `${name}=$(${last})$(${last})`).map(line => line.split('='))
  assert.throws(
    () => expandAll({ A0: 'x', ...Object.fromEntries(variables) }, new Map()),
    (thrown: unknown) => hasCode(thrown, 'E_COMMAND_INVALID'),
  )
})

test('Dockerfile arguments that expand exponentially yield no image name', () => {
  const lines = [
    'ARG A0=x',
    ...doubling((name, last) => `ARG ${name}=$${last}$${last}`),
    'FROM $A28',
    'FROM $A2',
  ]
  assert.equal(
    imagesIn(lines.join('\n'), {}).map(name => name.length),
    [4],
  )
})

test('a Swarm placeholder rejects an overlong label', () => {
  assert.throws(() => withVariables('{{ .Service.Labels.long }}', 'Env', SERVICE), /at most 1024 characters/)
})

test('a glob matches what the equivalent regular expression matches', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^[ab*]{0,6}$/), fc.stringMatching(/^[ab]{0,6}$/), (glob, text) => {
      assert.is(matchesGlob(glob, text), new RegExp(`^${glob.replaceAll('*', '.*')}$`).test(text))
    }),
    { numRuns: 1_000 },
  )
})

test.run()
