import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { loadDefinitions } from '../../../../node/dialects/kubernetes/schema/definitions.ts'
import { type Schema, schemaOf } from '../../../../node/dialects/kubernetes/schema/schema.ts'

const deployment = (await schemaOf({ group: 'apps', version: 'v1', kind: 'Deployment' }))!

const at = (schema: Schema, path: string): Schema =>
  path.split('.').reduce((part, name) => (name === '[]' ? part.items! : part.properties.get(name)!), schema)

test('a schema has the type of each field', () => {
  const types = {
    'metadata.labels': 'map',
    'metadata.creationTimestamp': 'string',
    'metadata.managedFields.[].fieldsV1': 'any',
    'spec.replicas': 'integer',
    'spec.paused': 'boolean',
    'spec.strategy.rollingUpdate.maxSurge': 'integer-or-string',
    'spec.template.spec.containers': 'list',
    'spec.template.spec.containers.[].image': 'string',
    'spec.template.spec.containers.[].resources.limits.[]': 'quantity',
  }
  for (const [path, type] of Object.entries(types)) assert.is(at(deployment, path).type, type, path)
  assert.is(at(deployment, 'metadata.creationTimestamp').format, 'date-time')
  assert.equal(at(deployment, 'spec').required, ['selector', 'template'])
})

test('a schema has the merge strategy of each list', () => {
  const containers = at(deployment, 'spec.template.spec.containers')
  assert.is(containers.mergeKey, 'name')
  assert.equal(containers.mergeStrategies, ['merge'])
  assert.equal([containers.ownership, containers.mapKeys], ['map', ['name']])
  const ports = at(containers.items!, 'ports')
  assert.equal([ports.mergeKey, ports.mapKeys], ['containerPort', ['containerPort', 'protocol']])
  assert.is(at(ports.items!, 'protocol').default, 'TCP')
  assert.equal(at(containers.items!, 'command').ownership, 'atomic')
  assert.equal(at(deployment, 'spec.template.spec.volumes').mergeStrategies, ['merge', 'retainKeys'])
  assert.is(at(deployment, 'spec.selector').ownership, 'atomic')
  assert.is(at(deployment, 'metadata.labels').ownership, 'granular')
})

test('a recursive definition can be traversed to any depth', async () => {
  const crd = await schemaOf({
    group: 'apiextensions.k8s.io',
    version: 'v1',
    kind: 'CustomResourceDefinition',
  })
  const own = at(crd!, 'spec.versions.[].schema.openAPIV3Schema')
  assert.is(at(own, 'properties.[].properties.[].not.format').type, 'string')
})

test('unknown kinds have no schema', async () => {
  assert.is(await schemaOf({ group: 'example.org', version: 'v1', kind: 'Deployment' }), null)
})

test('definitions omit documentation, but keep fields named description', async () => {
  const { texts } = await loadDefinitions()
  assert.equal(
    [...texts].filter(([, text]) => text.includes('"description":"')).map(([name]) => name),
    [],
  )
  const priorityClass = await schemaOf({ group: 'scheduling.k8s.io', version: 'v1', kind: 'PriorityClass' })
  assert.is(at(priorityClass!, 'description').type, 'string')
})

test.run()
