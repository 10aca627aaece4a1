import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nameFilesOf } from '../../../../node/runtime/docker/pod/dns-files.ts'
import type { PodSandbox } from '../../../../node/runtime/pod-sandbox.ts'

const ADDRESSES = { address: '10.80.1.5', gateway: '10.80.1.1', dns: ['10.80.1.1', '10.84.0.53'] }

const textOf = (name: string, home: Partial<PodSandbox> = {}): string => {
  const files = nameFilesOf({ hostname: 'db.2', ...home }, ADDRESSES)
  return Buffer.from(files.find(file => file.name === name)?.bytes ?? []).toString()
}

test('a pod uses the name servers of its node, and needs no search list for short names', () => {
  const servers = 'nameserver 10.80.1.1\nnameserver 10.84.0.53\n'
  assert.is(textOf('resolv.conf'), `${servers}options timeout:1 ndots:0\n`)
  const search = ['example.org', 'example.com']
  const expected = `search example.org example.com\n${servers}options timeout:1\n`
  assert.is(textOf('resolv.conf', { dns: { search } }), expected)
})

test("a pod's DNS settings replace the default name servers and options", () => {
  const dns = { servers: ['10.1.1.1'], options: ['use-vc'] }
  assert.is(textOf('resolv.conf', { dns }), 'nameserver 10.1.1.1\noptions use-vc\n')
})

test("the hosts file has the pod's hostname and its host aliases", () => {
  const hosts = textOf('hosts', { hostAliases: { old: '10.1.2.3', machine: 'host-gateway' } })
  assert.ok(hosts.endsWith('10.80.1.5\tdb.2\n10.1.2.3\told\n10.80.1.1\tmachine\n'), hosts)
  assert.not.match(
    textOf('hosts', { hostNamespaces: ['uts'] }),
    /db\.2/,
    "a pod in the host's UTS namespace has the machine's name",
  )
})

test.run()
