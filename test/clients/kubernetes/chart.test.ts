/** Applies a typical Helm chart, as rendered by `helm template`. */
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { KubectlClient } from '../kubectl-client.ts'

const CHART = fileURLToPath(new URL('chart.yaml', import.meta.url))

let cluster: LocalCluster
let kubectl: KubectlClient

test.before(async () => {
  cluster = await LocalCluster.start(1)
  kubectl = await KubectlClient.create(needKubectl(), cluster, cluster.node(0))
})

test.after(async () => {
  kubectl?.close()
  await cluster?.stop()
})

test('a rendered chart applies, except for an undefined custom kind, which is reported', async () => {
  const { code, stdout, stderr } = await kubectl.run(['apply', '-f', CHART])
  assert.is(code, 1)
  const kinds = [
    'serviceaccount',
    'service',
    'deployment.apps',
    'horizontalpodautoscaler.autoscaling',
    'ingress.networking.k8s.io',
  ]
  for (const kind of kinds) assert.match(stdout, `${kind}/shop created`)
  const { stdout: sites } = await cluster.tutti(cluster.node(0), ['sites'])
  assert.match(sites, /shop\.example/)
  assert.match(stderr, /no matches for kind "ServiceMonitor" in version "monitoring.coreos.com\/v1"/)
  assert.is(
    await kubectl.ok('get', 'deployment', 'shop', '-o', 'jsonpath={.spec.template.spec.serviceAccountName}'),
    'shop',
  )
})

test.run()
