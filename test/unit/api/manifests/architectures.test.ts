/** CPU architecture names in each API. Nodes report the name from `uname -m`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { goArchOf } from '../../../../node/api/manifests/architectures.ts'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { parseConstraint } from '../../../../node/api/manifests/quantities.ts'
import { SERVICES } from '../../../../node/dialects/docker/swarm/services/translation.ts'
import { labelsOfNode } from '../../../../node/dialects/kubernetes/kinds/cluster/nodes/view.ts'
import { PODS } from '../../../../node/dialects/kubernetes/kinds/pods/bare/translation.ts'
import type { Node, WorkloadSpec } from '../../../../scheduler/index.ts'

type Condition = readonly [operator: string, ...values: readonly string[]]

const conditionsOf = ({ place }: WorkloadSpec): readonly Condition[] =>
  place.constraints.map(({ attribute, operator, values }) => {
    assert.is(attribute, 'node.arch')
    return [operator, ...values]
  })

test('uname machine names map to Go architecture names', () => {
  const names = {
    x86_64: 'amd64',
    aarch64: 'arm64',
    armv7l: 'arm',
    i686: '386',
    ppc64le: 'ppc64le',
    s390x: 's390x',
  }
  for (const [machine, name] of Object.entries(names)) assert.is(goArchOf(machine), name)
})

test("a pod selects nodes by Kubernetes' architecture names, which round-trip", () => {
  const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
  const affinity = (operator: string, ...values: string[]): JsonMap => {
    const matchExpressions = [{ key: 'kubernetes.io/arch', operator, values }]
    return { affinity: { nodeAffinity: { [REQUIRED]: { nodeSelectorTerms: [{ matchExpressions }] } } } }
  }
  const cases: readonly (readonly [JsonMap, Condition, JsonMap?])[] = [
    [{ nodeSelector: { 'kubernetes.io/arch': 'amd64' } }, ['==', 'x86_64']],
    [
      { nodeSelector: { 'beta.kubernetes.io/arch': 'arm64' } },
      ['==', 'aarch64'],
      { nodeSelector: { 'kubernetes.io/arch': 'arm64' } },
    ],
    [{ nodeSelector: { 'kubernetes.io/arch': 's390x' } }, ['==', 's390x']],
    [affinity('In', 'amd64', 'riscv64'), ['in', 'x86_64', 'riscv64']],
    [affinity('In', 'arm'), ['in', 'armv6l', 'armv7l', 'armv8l']],
    [affinity('NotIn', '386'), ['notin', 'i386', 'i686']],
    [affinity('NotIn', 'arm64'), ['!=', 'aarch64']],
  ]
  for (const [sent, condition, expected = sent] of cases) {
    const containers = [{ name: 'main', image: 'web' }]
    const spec = PODS.read({ metadata: { name: 'web' }, spec: { containers, ...sent } }, null)
    assert.equal(conditionsOf(spec), [condition])
    const { containers: _, ...written } = (PODS.write(spec) as { spec: JsonMap }).spec
    assert.equal(written, expected)
  }
})

test("nodes have Kubernetes' well-known labels", () => {
  const attributes = { 'node.os': 'linux', 'node.arch': 'x86_64' }
  assert.equal(labelsOfNode({ name: 'ash', labels: { disk: 'ssd' }, attributes } as unknown as Node), {
    disk: 'ssd',
    'kubernetes.io/hostname': 'ash',
    'kubernetes.io/os': 'linux',
    'kubernetes.io/arch': 'amd64',
    'beta.kubernetes.io/os': 'linux',
    'beta.kubernetes.io/arch': 'amd64',
  })
})

test('Docker services and workload files accept both amd64 and x86_64', () => {
  for (const name of ['amd64', 'x86_64']) {
    const Placement = { Constraints: [`node.platform.arch==${name}`] }
    const service = { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'web' }, Placement } }
    const spec = SERVICES.read(service, null)
    assert.equal(conditionsOf(spec), [['==', 'x86_64']])
    const written = SERVICES.write(spec) as { TaskTemplate: { Placement: JsonMap } }
    assert.equal(written.TaskTemplate.Placement, { Constraints: ['node.platform.arch==x86_64'] })
    const parsed = parseConstraint(`node.arch != ${name}`)
    assert.equal(parsed.ok && parsed.value.values, ['x86_64'])
  }
  const label = parseConstraint('arch==amd64')
  assert.equal(label.ok && label.value.values, ['amd64'], 'values of ordinary labels are not translated')
})

test.run()
