import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultSockets } from '../../../../node/runtime/engine/default-sockets.ts'

test('the system’s engine comes first, then those of the user', () => {
  const environment = { HOME: '/home/me', XDG_RUNTIME_DIR: '/run/user/7' }
  assert.equal(defaultSockets(environment, 7), [
    '/var/run/docker.sock',
    '/home/me/.docker/run/docker.sock',
    '/run/podman/podman.sock',
    '/run/user/7/docker.sock',
    '/run/user/7/podman/podman.sock',
    '/home/me/.docker/desktop/docker.sock',
    '/home/me/.colima/default/docker.sock',
    '/home/me/.rd/docker.sock',
  ])
  assert.ok(defaultSockets({}, 7).includes('/run/user/7/docker.sock'), 'a service has no variables')
  assert.is(defaultSockets({ ...environment, DOCKER_HOST: 'unix:///my.sock' }, 7)[0], '/my.sock')
  assert.equal(
    defaultSockets({ ...environment, DOCKER_HOST: 'tcp://far:2376' }, 7),
    defaultSockets(environment, 7),
  )
})

test('the socket of the current Docker context is a candidate too', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-context-'))
  const meta = join(folder, 'contexts', 'meta', createHash('sha256').update('mine').digest('hex'))
  mkdirSync(meta, { recursive: true })
  const Host = 'unix:///run/mine.sock'
  writeFileSync(join(meta, 'meta.json'), JSON.stringify({ Name: 'mine', Endpoints: { docker: { Host } } }))
  try {
    const has = (environment: object) =>
      defaultSockets({ DOCKER_CONFIG: folder, ...environment }, 0).includes('/run/mine.sock')
    assert.is(has({}), false, 'the context is not selected')
    assert.is(has({ DOCKER_CONTEXT: 'mine' }), true)
    writeFileSync(join(folder, 'config.json'), JSON.stringify({ currentContext: 'mine' }))
    assert.is(has({}), true)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

test.run()
