import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../../node/diagnostics/errors.ts'
import { engineAddressOf, engineElsewhere, isLocalEngine } from '../../../../node/runtime/engine/address.ts'

const refusalOf = (text: string, environment = {}): Failure => {
  try {
    engineAddressOf(text, environment)
  } catch (thrown) {
    return thrown as Failure
  }
  throw new Error(`${text} was accepted`)
}

test('an engine address is a Unix socket or a TCP address', () => {
  assert.equal(engineAddressOf('/run/engine.sock').target, { socketPath: '/run/engine.sock' })
  assert.equal(engineAddressOf('unix:///run/engine.sock').text, '/run/engine.sock')
  assert.equal(engineAddressOf('tcp://10.0.0.9').target, { host: '10.0.0.9', port: 2_375 })
  assert.equal(engineAddressOf('tcp://[fd00::9]:99').target, { host: 'fd00::9', port: 99 })
  assert.is(isLocalEngine(engineAddressOf('tcp://127.0.0.1:99')), true)
  assert.is(isLocalEngine(engineAddressOf('tcp://build.example:99')), false)
})

test('an unusable engine address is rejected with a hint', () => {
  const ssh = refusalOf('ssh://me@build')
  assert.is(ssh.code, 'E_INVALID')
  assert.match(ssh.hint ?? '', 'ssh -N -L /run/engine.sock:/var/run/docker.sock me@build')
  assert.is(refusalOf('npipe:////./pipe/docker_engine').code, 'E_INVALID')
  assert.is(refusalOf('tcp://').code, 'E_INVALID')
  const keys = refusalOf('tcp://build', { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: '/no/such/folder' })
  assert.match(keys.message, '/no/such/folder/ca.pem')
})

test('for a remote DOCKER_HOST, the hint says how to use it explicitly', () => {
  assert.is(engineElsewhere('tcp://build:2376').hint, '--docker-socket tcp://build:2376')
  assert.match(engineElsewhere('ssh://me@build').hint ?? '', 'ssh -N -L')
})

test.run()
