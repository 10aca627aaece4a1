/** Peer-to-peer distribution of an image that exists on a single node. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { LabCluster } from '../cluster.ts'

/**
 * An image that was built on one host runs on all hosts. No registry is reachable, so they must copy it from each
 * other.
 */
export const builtImageSpreads = async (cluster: LabCluster): Promise<void> => {
  const { hosts, directory } = cluster.lab
  const [builder, other] = [cluster.lab.host(2), cluster.lab.host(1)]
  const archive = join(directory, 'built.tar')
  const container = builder.docker('create', 'busybox:latest', 'true').trim()
  builder.docker('export', '-o', archive, container)
  builder.docker('rm', container)
  builder.docker('import', '--change', 'LABEL built=here', archive, 'built:1')
  const args = [
    '--name',
    'spread',
    '--kind',
    'global',
    '--image',
    'built:1',
    '--timeout',
    '60s',
    '--',
    'sleep',
    '1000',
  ]
  const done = await other.tutti(['run', ...args])
  assert.is(done.code, 0, `${done.stdout}${done.stderr}`)
  const living = hosts.filter(host => host.isOn())
  const ids = living.map(host => host.docker('image', 'inspect', '--format', '{{.Id}}', 'built:1').trim())
  assert.is(new Set(ids).size, 1, `every host has the same image: ${ids.join(' ')}`)
  assert.is((await other.tutti(['rm', 'spread'])).code, 0)
}
