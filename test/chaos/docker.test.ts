/** Projects of Docker Compose on three hosts with engines of their own, through a death of one of them. */
import { suite } from 'uvu'
import { LabCluster } from './cluster.ts'
import { checkSeparateNetworks } from './docker/compose-networks.ts'
import { composeClients } from './docker/docker.ts'
import { composeUpToDown, PROJECTS } from './docker/projects.ts'

const test = suite<{ cluster: LabCluster }>('docker')
const clients = composeClients()

test.before(async context => {
  context.cluster = await LabCluster.found(3)
})

test.after(async ({ cluster }) => {
  await cluster?.close()
})

test('tutti apply keeps the networks of a project apart, and its names work from the first instant', ({
  cluster,
}) => checkSeparateNetworks(cluster))

// Compose 1 runs all projects, and each later version one. `npm run chaos -- docker` runs all with all.
for (const [position, project] of PROJECTS.entries())
  for (const client of new Set([clients[0]!, clients[position % clients.length]!]))
    test(`${client.name} runs ${project.name}, and a host dies meanwhile`, async ({ cluster }) => {
      await composeUpToDown(cluster, client, project)
    })

test.run()
