/** The parts of the library scripts. Each part runs against a server, and has its own record. */
import { fileURLToPath } from 'node:url'
import Dockerode from 'dockerode'
import * as assert from 'uvu/assert'
import { DOCKER_PY } from '../../../harness/prerequisites/catalog.ts'
import { need } from '../../../harness/prerequisites/prerequisite.ts'
import { run } from '../../../harness/run-command.ts'
import { ENGINE_API_VERSION, type Server } from '../subject.ts'
import * as dockerode from './dockerode.ts'
import { type Noted, takeNotes } from './note.ts'

const SCRIPT = fileURLToPath(new URL('docker_py.py', import.meta.url))
const SCRIPT_WITHIN_MS = 120_000

type Use = (server: Server) => Promise<readonly Noted[]>

export const dockerodeOf = ({ host }: Server): Dockerode =>
  new Dockerode({ socketPath: host.replace('unix://', ''), version: `v${ENGINE_API_VERSION}` })

const withDockerode =
  (use: (docker: Dockerode, note: ReturnType<typeof takeNotes>['note']) => Promise<void>): Use =>
  async server => {
    const { note, notes } = takeNotes()
    await use(dockerodeOf(server), note)
    return notes
  }

const withDockerPy =
  (part: string): Use =>
  async ({ host }) => {
    const env = { PATH: process.env.PATH, DOCKER_HOST: host }
    const { code, stdout, stderr } = await run(need(DOCKER_PY), [SCRIPT, part], {
      timeoutMs: SCRIPT_WITHIN_MS,
      env,
    })
    assert.is(code, 0, `${stderr}, after ${stdout.slice(-300)}`)
    return stdout
      .trimEnd()
      .split('\n')
      .map(line => JSON.parse(line))
  }

export const PARTS: Readonly<Record<string, Use>> = {
  'dockerode.server': withDockerode(dockerode.useServer),
  'dockerode.containers': withDockerode(dockerode.useContainers),
  'dockerode.images': withDockerode(dockerode.useImages),
  'dockerode.networks': withDockerode(dockerode.useNetworksAndVolumes),
  'dockerode.swarm': withDockerode(dockerode.useSwarm),
  ...Object.fromEntries(
    ['server', 'containers', 'streams', 'links', 'volumes', 'services', 'images', 'networks', 'swarm'].map(
      part => [`docker-py.${part}`, withDockerPy(part)],
    ),
  ),
}

/** The parts of a stage run concurrently, because they share no objects. */
export const PART_STAGES: readonly (readonly string[])[] = [
  ['dockerode.server', 'docker-py.images'],
  ['dockerode.containers', 'docker-py.networks'],
  ['dockerode.images', 'docker-py.swarm'],
  ['dockerode.networks', 'docker-py.containers'],
  ['dockerode.swarm', 'docker-py.server'],
  ['docker-py.streams', 'docker-py.links', 'docker-py.volumes', 'docker-py.services'],
]
