/** Runs every Compose project with every tested version of Docker Compose. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { COMPOSE_1, COMPOSE_2, COMPOSE_5, DOCKER_29 } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { LabCluster } from '../cluster.ts'
import { timed } from '../scenarios/options.ts'
import { type Compose, composeUpToDown, PROJECTS } from './projects.ts'

export type NamedCompose = Compose & { readonly name: string }

export const composeClients = (): readonly NamedCompose[] => {
  const home = mkdtempSync(join(tmpdir(), 'tutti-compose-'))
  const environment = { PATH: `${dirname(need(DOCKER_29))}:/usr/bin:/bin`, HOME: home }
  return [COMPOSE_1, COMPOSE_2, COMPOSE_5].map(compose => ({
    name: compose.name,
    argv: [need(compose)],
    // Compose 2 has buildx built in, which the manual says to turn off.
    environment: compose === COMPOSE_2 ? { ...environment, DOCKER_BUILDKIT: '0' } : environment,
  }))
}

export const docker = async (): Promise<void> => {
  const clients = composeClients()
  const cluster = await LabCluster.found(3)
  try {
    for (const client of clients)
      for (const project of PROJECTS)
        await timed(`${project.name} with ${client.name}`, () => composeUpToDown(cluster, client, project))
  } finally {
    await cluster.close()
  }
}
