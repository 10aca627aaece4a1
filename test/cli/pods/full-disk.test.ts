/**
 * An image that does not fit on the engine's disk: the pod reports it, other pods keep running, and it starts once
 * space is free.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import {
  type ImageRegistry,
  REGISTRY_USER,
  startImageRegistry,
} from '../../contract/docker/image-registry.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { must, until } from '../../harness/run-command.ts'

const MEBIBYTE = 1024 * 1024
const DISK_BYTES = 128 * MEBIBYTE
/** The image occupies twice this size while it is unpacked. */
const IMAGE_BYTES = 16 * MEBIBYTE
const FREE_BYTES = 24 * MEBIBYTE
const WITHIN_MS = 60_000

let directory: string
let engine: DockerEngine
let registry: ImageRegistry
let cluster: LocalCluster
let ash: DemoNode
let image: string

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

const podWhen = (workload: string, what: string, predicate: (pod: PodView) => boolean): Promise<PodView> => {
  let last: PodView | undefined
  return until(
    `${workload}: ${what}`,
    WITHIN_MS,
    async () => {
      const pods = await ash.client(AbortSignal.timeout(WITHIN_MS)).pods()
      last = pods.find(pod => pod.workload === workload)
      return last !== undefined && predicate(last) ? last : null
    },
    () => JSON.stringify(last),
  )
}

/** Pushes the image to the registry, and removes it from the engine. */
const pushLargeImage = (): void => {
  const layer = join(directory, 'layer')
  mkdirSync(layer)
  // Random bytes do not compress.
  writeFileSync(join(layer, 'large'), randomBytes(IMAGE_BYTES))
  const archive = join(directory, 'large.tar')
  must('tar', ['c', '-f', archive, '-C', layer, 'large'])
  must('tar', ['r', '-f', archive, '-C', join(engine.data, '..', 'image'), '.'])
  engine.docker('import', archive, image)
  engine.docker('push', image)
  engine.docker('rmi', image)
}

test.before(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-full-disk-'))
  engine = await startDockerEngine({ dataBytes: DISK_BYTES })
  registry = await startImageRegistry(join(directory, 'registry'))
  image = `${registry.host}/large:1`
  const auth = Buffer.from(`${REGISTRY_USER.name}:${REGISTRY_USER.password}`).toString('base64')
  writeFileSync(join(directory, 'config.json'), JSON.stringify({ auths: { [registry.host]: { auth } } }))
  process.env.DOCKER_CONFIG = directory
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  pushLargeImage()
  cluster = LocalCluster.create()
  ash = cluster.prepare()
  ash.start({ runtime: 'docker', join: null, token: null })
  await ash.ready(AbortSignal.timeout(WITHIN_MS))
})

test.after(async () => {
  await cluster?.stop()
  await registry?.stop()
  rmSync(directory, { recursive: true, force: true })
})

test('a pull that fills the disk is reported, affects no other pod, and succeeds once space is free', async () => {
  await tutti('run', '--name', 'calm', TEST_IMAGE, '--', 'sleep', '1000')
  const { bavail, bsize } = statfsSync(engine.data)
  const filler = join(engine.data, 'filler')
  writeFileSync(filler, Buffer.alloc(bavail * bsize - FREE_BYTES, 1))
  await tutti('run', '--name', 'large', '--detach', image, '--', 'sleep', '1000')
  const { reason } = await podWhen('large', 'the pull to fail', pod => pod.reason?.includes('disk') === true)
  const message = `The disk for images is full, so ${image} cannot be pulled: `
  assert.is(reason?.slice(0, message.length), message)
  await Promise.all([
    // A retry of the pull may be in progress.
    ...[['ps'], ['explain', 'large'], ['explain', 'large.1']].map(command =>
      until(`${command.join(' ')} to show the reason`, WITHIN_MS, async () =>
        (await tutti(...command)).includes(message) ? true : null,
      ),
    ),
    tutti('run', '--name', 'next', TEST_IMAGE, '--', 'sleep', '1000'),
  ])
  const calm = await podWhen('calm', 'runs', ({ state }) => state === 'running')
  assert.equal([calm.restarts, calm.reason], [0, null], 'the other pod keeps running')

  rmSync(filler)
  const { restarts } = await podWhen('large', 'runs', ({ state }) => state === 'running')
  assert.is(restarts, 0)
})

test.run()
