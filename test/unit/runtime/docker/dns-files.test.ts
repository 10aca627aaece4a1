import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nameFilesOf } from '../../../../node/runtime/docker/pod/dns-files.ts'
import type { PodSandbox } from '../../../../node/runtime/pod-sandbox.ts'

const PLACE = { address: '10.80.1.5', gateway: '10.80.1.1', dns: ['10.80.1.1', '10.84.0.53'] }

const textOf = (name: string, home: Partial<PodSandbox> = {}): string => {
  const files = nameFilesOf({ hostname: 'db.2', ...home }, PLACE)
  return Buffer.from(files.find(file => file.name === name)?.bytes ?? []).toString()
}

test('a pod asks the name servers of its node, and needs no search list for short names', () => {
  const servers = 'nameserver 10.80.1.1\nnameserver 10.84.0.53\n'
  assert.is(textOf('resolv.conf'), `${servers}options timeout:1 ndots:0\n`)
  const search = ['example.org', 'example.com']
  const wanted = `search example.org example.com\n${servers}options timeout:1\n`
  assert.is(textOf('resolv.conf', { dns: { search } }), wanted)
})

test('what a pod asks for replaces its usual name servers and options', () => {
  const dns = { servers: ['10.1.1.1'], options: ['use-vc'] }
  assert.is(textOf('resolv.conf', { dns }), 'nameserver 10.1.1.1\noptions use-vc\n')
})

test('a pod finds itself and its aliases by name', () => {
  const hosts = textOf('hosts', { hostAliases: { old: '10.1.2.3', machine: 'host-gateway' } })
  assert.ok(hosts.endsWith('10.80.1.5\tdb.2\n10.1.2.3\told\n10.80.1.1\tmachine\n'), hosts)
  assert.not.match(textOf('hosts', { hostNamespaces: ['uts'] }), /db\.2/, 'it has the name of the machine')
})

test.run()
