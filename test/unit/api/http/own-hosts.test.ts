import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ownHosts } from '../../../../node/api/http/own-hosts.ts'
import { isWildcard } from '../../../../node/transport/host-port.ts'

test('the hosts of a server bound to one address are that address and its names', () => {
  assert.equal(ownHosts('10.0.0.11', ['ash', '10.0.0.11']), ['ash', '10.0.0.11'])
  assert.not.ok(isWildcard('10.0.0.11'))
})

test('the hosts of a server bound to a wildcard are all local addresses, including loopback', () => {
  for (const wildcard of ['0.0.0.0', '::']) {
    const hosts = ownHosts(wildcard, ['ash'])
    for (const host of ['ash', 'localhost', '127.0.0.1']) assert.ok(hosts.includes(host), host)
    assert.not.ok(hosts.some(host => host.includes('%') || isWildcard(host)))
  }
})

test.run()
