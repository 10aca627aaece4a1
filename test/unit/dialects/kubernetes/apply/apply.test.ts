import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../../../node/api/manifests/json.ts'
import { serverSideApply } from '../../../../../node/dialects/kubernetes/apply/apply.ts'
import { trackUpdate } from '../../../../../node/dialects/kubernetes/apply/managers.ts'
import type { KubernetesObject } from '../../../../../node/dialects/kubernetes/core/object.ts'
import { schemaOf } from '../../../../../node/dialects/kubernetes/schema/schema.ts'

const schema = (await schemaOf({ group: 'apps', version: 'v1', kind: 'Deployment' }))!

type Container = { readonly name: string; readonly [field: string]: Json }

const web = (containers: readonly Container[], more: JsonMap = {}): KubernetesObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { ...more, template: { spec: { containers } } },
})

const apply = (current: KubernetesObject | null, name: string, config: KubernetesObject, force = false) =>
  serverSideApply({ current, config, schema, writer: { name, time: '2026-01-01T00:00:00Z' }, force })

const containersOf = ({ spec }: KubernetesObject): unknown =>
  (spec as { template: { spec: { containers: unknown } } }).template.spec.containers

const PORT = { containerPort: 80 }

test('field managers share a list, and each removes only its own items', () => {
  const first = apply(null, 'one', web([{ name: 'a', image: 'a:1', ports: [PORT] }]))
  const second = apply(first, 'two', web([{ name: 'b', image: 'b:1' }]))
  assert.equal(containersOf(second), [
    { name: 'a', image: 'a:1', ports: [PORT] },
    { name: 'b', image: 'b:1' },
  ])
  const third = apply(second, 'one', web([{ name: 'a', image: 'a:1' }]))
  assert.equal(containersOf(third), [
    { name: 'a', image: 'a:1' },
    { name: 'b', image: 'b:1' },
  ])
  const fourth = apply(third, 'one', web([{ name: 'c', image: 'c:1' }]))
  assert.equal(containersOf(fourth), [
    { name: 'b', image: 'b:1' },
    { name: 'c', image: 'c:1' },
  ])
})

test('managedFields has the FieldsV1 format', () => {
  const { metadata } = apply(null, 'one', web([{ name: 'a', image: 'a:1', args: ['x'], ports: [PORT] }]))
  assert.equal(metadata.managedFields, [
    {
      manager: 'one',
      operation: 'Apply',
      apiVersion: 'apps/v1',
      time: '2026-01-01T00:00:00Z',
      fieldsType: 'FieldsV1',
      fieldsV1: {
        'f:spec': {
          'f:template': {
            'f:spec': {
              'f:containers': {
                'k:{"name":"a"}': {
                  '.': {},
                  'f:args': {},
                  'f:image': {},
                  'f:name': {},
                  'f:ports': {
                    'k:{"containerPort":80,"protocol":"TCP"}': { '.': {}, 'f:containerPort': {} },
                  },
                },
              },
            },
          },
        },
      },
    },
  ])
})

test("a conflict names the fields with kube-apiserver's message, and force takes ownership", () => {
  const first = apply(null, 'one', web([{ name: 'a', image: 'a:1' }], { replicas: 1 }))
  const desired = web([{ name: 'a', image: 'a:2' }], { replicas: 2 })
  assert.throws(
    () => apply(first, 'two', desired),
    (thrown: Error) =>
      thrown.message ===
      'Apply failed with 2 conflicts: conflicts with "one":\n- .spec.replicas\n- .spec.template.spec.containers[name="a"].image',
  )
  const forced = apply(first, 'two', desired, true)
  assert.equal(containersOf(forced), [{ name: 'a', image: 'a:2' }])
  // "one" no longer owns the field, so it cannot remove it.
  assert.equal(containersOf(apply(forced, 'one', web([]))), [{ name: 'a', image: 'a:2' }])
})

test('a field changed by an update belongs to the updating manager', () => {
  const first = apply(null, 'one', web([{ name: 'a', image: 'a:1' }], { replicas: 1 }))
  const scaled = { ...first, spec: { ...(first.spec as JsonMap), replicas: 3 } }
  const tracked = trackUpdate(first, scaled, schema, { name: 'kubectl-scale', time: '2026-01-01T00:00:01Z' })
  assert.equal(
    tracked.metadata.managedFields?.map(({ manager, operation }) => [manager, operation]),
    [
      ['one', 'Apply'],
      ['kubectl-scale', 'Update'],
    ],
  )
  assert.equal(tracked.metadata.managedFields?.[1]?.fieldsV1, { 'f:spec': { 'f:replicas': {} } })
})

test.run()
