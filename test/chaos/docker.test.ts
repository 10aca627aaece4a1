/** Runs Docker Compose projects on three hosts, each with its own engine, while one host fails. */

import { suite } from 'uvu'
import { LabCluster } from './cluster.ts'
import { checkSeparateNetworks } from './docker/compose-networks.ts'
import { composeClients } from './docker/docker.ts'
import { composeUpToDown, PROJECTS } from './docker/projects.ts'
import { checkSharedStorage } from './docker/shared-storage.ts'

const test = suite<{ cluster: LabCluster }>('docker')
const clients = composeClients()

test.before(async context => {
  context.cluster = await LabCluster.found(3)
})

test.after(async ({ cluster }) => {
  await cluster?.close()
})

test("tutti apply isolates a Compose project's networks, and service names resolve from container start", ({
  cluster,
}) => checkSeparateNetworks(cluster))

test('a pod keeps the files of a volume plugin on another host, and failed mounts report why', ({
  cluster,
}) => checkSharedStorage(cluster))

// Compose 1 runs all projects, and each later version one. `npm run chaos -- docker` runs all with all.
for (const [position, project] of PROJECTS.entries())
  for (const client of new Set([clients[0]!, clients[position % clients.length]!]))
    test(`${client.name} runs ${project.name} through a host failure`, async ({ cluster }) => {
      await composeUpToDown(cluster, client, project)
    })

test.run()
