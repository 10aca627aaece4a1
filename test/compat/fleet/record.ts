/** Records the requests of the real fleetctl again: `FLEETCTL=PATH node test/compat/fleet/record.ts`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { socketPath } from '../../../node/files/paths.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { runClient } from './client.ts'

const program = process.env.FLEETCTL
if (program === undefined) throw new Error('FLEETCTL must be the path of the program')
const cluster = await LocalCluster.start(3)
try {
  const socket = socketPath(cluster.node(0).directory)
  const records = await runClient(program, { socket, directory: cluster.directory })
  writeFileSync(join(import.meta.dirname, 'requests.json'), `${JSON.stringify(records, null, 2)}\n`)
} finally {
  await cluster.stop()
}
