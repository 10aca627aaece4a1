/** Ports of `tutti run` and Compose files: published on every node, or only on the pod's node as in older clusters. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Client } from '../../../../cli/client/client.ts'
import { applyOpen, openOnEveryNode } from '../../../../cli/run/publish.ts'

const web = (ports: readonly unknown[], pod: object = {}, image: string | null = 'nginx') => ({
  name: 'web',
  pod: { ...pod, containers: [{ image, ports }] },
})

test('a host port is published on every node, unless it has a host address', () => {
  const plain = web(['80', '127.0.0.1:8080:80', { container: 9000, internal: true }, 'what'])
  assert.is(openOnEveryNode(plain), plain)
  const texts = openOnEveryNode(web(['8080:80', '8081:80', '53:5353/udp', '9090'])) as Record<string, unknown>
  assert.equal(texts.service, { ports: ['8080:80', '8081:80', '53:5353/udp'] })
  assert.equal(texts.pod, { containers: [{ image: 'nginx', ports: ['80', '5353/udp', '9090'] }] })
  const map = openOnEveryNode(web([{ container: 80, host: 8080 }])) as Record<string, unknown>
  assert.equal(map.service, { ports: ['8080:80'] })
})

test('a port that the process binds on the host itself is not published on every node', () => {
  const own = web(['8080:8080'], {}, null)
  assert.is(openOnEveryNode(own), own)
  const shared = web(['8080:8080'], { hostNamespaces: ['network'] })
  assert.is(openOnEveryNode(shared), shared)
  assert.equal((openOnEveryNode(web(['8081:80'], {}, null)) as { service?: unknown }).service, {
    ports: ['8081:80'],
  })
})

test('a workload is applied with its ports published on every node', async () => {
  const specs: unknown[] = []
  const client = {
    async apply({ spec }: { readonly spec: unknown }) {
      specs.push(spec)
      return { apiVersion: 'tutti/v1', index: 1, changed: true, message: '' }
    },
  } as Partial<Client> as Client
  await applyOpen({ spec: web(['8080:80']) }, { client })
  assert.equal(specs, [openOnEveryNode(web(['8080:80']))])
})

test.run()
