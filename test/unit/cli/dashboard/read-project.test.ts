/** Which Compose files the dashboard's Apply page leaves to the CLI. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readProject } from '../../../../cli/dashboard/apply/read-project.ts'

const read = (volume: object) => {
  const services = { web: { image: 'nginx', volumes: ['media:/media'] } }
  const text = JSON.stringify({ name: 'shop', services, volumes: { media: volume } })
  return readProject('compose.yaml', { text, fileName: null, project: '', variables: '' })
}

test('a volume with a driver or driver options is rejected, and never becomes a local one', () => {
  for (const volume of [{ driver: 'rclone' }, { driver_opts: { type: 'nfs', device: ':/media' } }])
    assert.throws(() => read(volume), /the volume media has a driver or driver_opts/)
  assert.is(read({ 'x-tutti': { backup: 'daily' } }).workloads.length, 1)
})

test.run()
