/** A cluster with one Docker engine per node, and functions that build projects on it. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import { Client } from '../../../cli/client/client.ts'
import { buildImages } from '../../../cli/compose/builds.ts'
import { readCompose } from '../../../cli/compose/read-compose.ts'
import type { DockerEngine } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { NODE_LAUNCHER } from '../../harness/program/launcher.ts'
import { type Finished, run } from '../../harness/run-command.ts'

export const WITHIN_MS = 90_000

export const addNode = async (cluster: LocalCluster, { socket }: DockerEngine): Promise<void> => {
  const token = cluster.nodes.length === 0 ? null : await cluster.createToken(1)
  const node = cluster.prepare()
  process.env.DOCKER_HOST = `unix://${socket}`
  node.start({ runtime: 'docker', join: token === null ? null : cluster.node(0).peerAddress, token })
  await node.ready(AbortSignal.timeout(WITHIN_MS))
}

/** Ash has the first engine, birch the second. */
export const startBuildCluster = async (engines: readonly DockerEngine[]): Promise<LocalCluster> => {
  const cluster = LocalCluster.create()
  for (const engine of engines) await addNode(cluster, engine)
  return cluster
}

/** The node that receives the requests, and the caller's token. A null token means the local admin. */
export type User = { readonly address: string; readonly token: string | null }

export const adminOf = (cluster: LocalCluster, position = 0): User => ({
  address: cluster.node(position).connection,
  token: null,
})

export const clientOf = ({ address, token }: User): Client =>
  new Client({ target: { addresses: [address], token }, node: null, signal: AbortSignal.timeout(WITHIN_MS) })

export const createTenant = async (cluster: LocalCluster, namespace: string): Promise<User> => {
  const { token } = await clientOf(adminOf(cluster)).createToken({ kind: 'api', role: 'operator', namespace })
  return { address: `http://${cluster.node(0).apiAddress}`, token }
}

export const tryTutti = ({ address, token }: User, ...args: readonly string[]): Promise<Finished> =>
  run(process.execPath, [NODE_LAUNCHER, ...args], {
    timeoutMs: WITHIN_MS,
    env: { ...process.env, TUTTI_CONNECT: address, NO_COLOR: '1', ...(token && { TUTTI_TOKEN: token }) },
  })

/** Fails the test unless the command succeeds. Returns all its output. */
export const tutti = async (user: User, ...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await tryTutti(user, ...args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stdout}${stderr}`)
  return stdout + stderr
}

/** Creates a temporary folder with these files. */
export const folderWith = ({ directory }: LocalCluster, files: Readonly<Record<string, string>>): string => {
  const folder = mkdtempSync(join(directory, 'project-'))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

/** Returns a Compose service whose inline Dockerfile has these lines. */
export const inline = (lines: readonly string[], build: object = {}): { readonly build: object } => ({
  build: { context: '.', dockerfile_inline: lines.join('\n').replaceAll('$', '$$$$'), ...build },
})

/**
 * Runs the builds of `tutti apply` in this process. `images` is keyed by the image names in the Compose file, which is
 * written as JSON, a subset of YAML.
 */
export const buildProject = async (
  user: User,
  folder: string,
  project: object,
  { pushes = false } = {},
): Promise<{ readonly images: ReadonlyMap<string, string>; readonly output: string }> => {
  const files = new Map([[join(folder, 'compose.yaml'), JSON.stringify(project)]])
  const read = readCompose(files, { projectName: null, profiles: [], envFiles: [], environment: {} })
  const notes: string[] = []
  const terminal = { note: (text: string): void => void notes.push(text) }
  const session = { client: clientOf(user), terminal }
  const images = await buildImages(read, session as never, { isDryRun: false, pushes }).catch(thrown => {
    thrown.message += `: ${thrown.why}\n${notes.join('')}`
    throw thrown
  })
  return { images, output: notes.join('') }
}
