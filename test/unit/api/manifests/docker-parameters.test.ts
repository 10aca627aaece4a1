import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerFlag, parseDockerFlags } from '../../../../node/api/manifests/docker-parameters.ts'
import { readDockerRun } from '../../../../node/dialects/fleet/units/service/docker-run.ts'

const parse = (...flags: DockerFlag[]) =>
  parseDockerFlags(flags, { isPrivileged: false, hasHostNetwork: false })

test('a repeated flag adds to a list or map, and replaces a single value', () => {
  const { env, container } = parse(
    ['env', 'A=1'],
    ['env', 'A=2=3'],
    ['env', 'B'],
    ['cap-add', 'CHOWN'],
    ['cap-add', 'KILL'],
    ['workdir', '/a'],
    ['workdir', '/b'],
  )
  assert.equal(env, { A: '2=3', B: '' })
  assert.equal(container, { workingDir: '/b', security: { capAdd: ['CHOWN', 'KILL'] } })
})

test('a tmpfs keeps its restrictions, and an unsupported option is rejected', () => {
  assert.equal(parse(['tmpfs', '/run:ro,noexec,size=1k']).mounts, [
    { path: '/run', source: { emptyDir: 'run', memoryBytes: 1_024, options: ['noexec'] }, readOnly: true },
  ])
  assert.throws(() => parse(['tmpfs', '/run:noatime']), /unsupported option "noatime"/)
})

test('an invalid value is rejected even if a later flag replaces it', () => {
  assert.throws(() => parse(['ulimit', 'nofile=many'], ['ulimit', 'nofile=1']), /ulimit must be a limit/)
})

test('a fleet unit supports the basic flags only', () => {
  const run = (...flags: string[]) => readDockerRun([...flags, 'nginx'], () => null)
  assert.equal(run('--read-only', '--cap-drop=ALL').container.security, {
    readOnlyRootFilesystem: true,
    capDrop: ['ALL'],
  })
  assert.throws(() => run('--pid=host'), /not supported in a unit/)
})

test.run()
