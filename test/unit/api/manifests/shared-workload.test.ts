import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { acceptDocument, type Row, renderDocument } from '../../../../node/api/manifests/shared-workload.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { containers } from '../../../contract/dialects/containers.ts'
import { deployments } from '../../../contract/dialects/deployments.ts'

const put = (translation: typeof deployments, row: Row | null, document: Json): Row => {
  const { spec, manifest } = acceptDocument(translation, row, document).change
  return { spec, manifests: { ...row?.manifests, [manifest.dialect]: manifest.text } }
}

const web = {
  metadata: { name: 'web', annotations: { team: 'shop' } },
  spec: {
    replicas: 3,
    containers: [
      { name: 'main', image: 'nginx:1.27', env: [{ name: 'A', value: '1' }], probe: { exec: ['check'] } },
      { name: 'log', image: 'fluentd', terminationMessagePath: '/dev/log' },
    ],
  },
}

test('a rendered document reflects changes by other clients, and is otherwise as sent', () => {
  const created = put(deployments, null, web)
  const scaled = { ...created, spec: { ...created.spec, count: 5 } }
  assert.equal(renderDocument(deployments, scaled), { ...web, spec: { ...web.spec, replicas: 5 } })
})

test('an update through another API changes only the fields that this API can express', () => {
  const created = put(deployments, null, web)
  const seen = renderDocument(containers, created)
  assert.equal(seen, { Name: 'web', Image: 'nginx:1.27', Replicas: 3, Env: ['A=1'] })
  const updated = put(containers, created, { ...(seen as object), Image: 'nginx:1.28', Env: ['B=2'] })
  const [main, log] = web.spec.containers
  assert.equal(renderDocument(deployments, updated), {
    ...web,
    spec: {
      ...web.spec,
      containers: [{ ...main, image: 'nginx:1.28', env: [{ name: 'B', value: '2' }] }, log],
    },
  })
  const back = put(deployments, updated, web)
  assert.equal(back.spec, created.spec, 'reapplying the old document restores the old spec')
  assert.equal(renderDocument(containers, back), seen)
})

test('a field that a complete document omits is removed', () => {
  const created = put(deployments, null, web)
  const { replicas: _, ...spec } = web.spec
  assert.is(put(deployments, created, { ...web, spec }).spec.count, 1)
})

test('the rendered document of a row is cached', () => {
  const row = put(deployments, null, web)
  assert.is(renderDocument(deployments, row), renderDocument(deployments, row))
})

test('a stored manifest that this version rejects is ignored when rendering', () => {
  const row = put(deployments, null, web)
  const strict = {
    ...deployments,
    read() {
      throw new Failure('E_INVALID', 'spec.containers is missing')
    },
  }
  assert.equal(renderDocument(strict, row), deployments.write(row.spec))
})

test('a validation error has the field path of the document', () => {
  const [main, log] = web.spec.containers
  const document = { ...web, spec: { ...web.spec, containers: [main!, { ...log!, image: '' }] } }
  try {
    acceptDocument(deployments, null, document)
    assert.unreachable('an empty image is rejected')
  } catch (thrown) {
    assert.match((thrown as Failure).message, 'spec.containers[1].image: an image is not empty')
  }
})

test.run()
