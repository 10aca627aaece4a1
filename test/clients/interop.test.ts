/** Client interoperability: `docker` scales, updates and removes a workload that `tutti` created, and vice versa. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { DockerClient } from './docker-client.ts'

const WITHIN_MS = 60_000

/** Has a second container and a readiness check, which Docker's services cannot describe. */
const FILE = `
name: web
count: 2
pod:
  containers:
    - name: main
      image: ${TEST_IMAGE}
      command: [sleep, "100000"]
      env: { COLOUR: blue }
      readiness: { exec: ["true"], interval: 1s }
    - name: log
      image: ${TEST_IMAGE}
      command: [sleep, "100000"]
`

let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let docker: DockerClient

const tutti = async (args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args, input)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

type Item = { readonly name: string; readonly state: string }

const podNames = async (workload: string): Promise<readonly string[]> =>
  JSON.parse(await tutti(['ps', '-o', 'json']))
    .items.filter(({ name, state }: Item) => state === 'running' && name.startsWith(`${workload}.`))
    .map(({ name }: Item) => name)
    .sort()

const awaitPods = (workload: string, count: number): Promise<true> =>
  until(`${count} pods of ${workload}`, WITHIN_MS, async () =>
    (await podNames(workload)).length === count ? true : null,
  )

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 1)
  ash = cluster.node(0)
  docker = new DockerClient(needDockerClients().at(-1)!)
})

test.after(async () => {
  docker?.close()
  await cluster?.stop()
  engine?.close()
})

test('docker scales, updates and removes a workload of tutti, and preserves the fields that it cannot see', async () => {
  await tutti(['apply', '-f', '-'], FILE)
  assert.match(await docker.ok(ash, 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}'), /^web 2\/2$/m)
  assert.match(await docker.ok(ash, 'inspect', '-f', '{{.Config.Env}}', 'web.1'), /COLOUR=blue/)
  await docker.ok(ash, 'service', 'scale', '--detach', 'web=3')
  await awaitPods('web', 3)
  await docker.ok(ash, 'service', 'update', '--detach', '--env-add', 'SHAPE=round', 'web')
  const { spec } = await ash.client(AbortSignal.timeout(WITHIN_MS)).workload('web')
  const [main, log] = spec.pod.containers
  assert.is(spec.count, 3)
  assert.equal(main?.env, { COLOUR: 'blue', SHAPE: 'round' })
  assert.is(main?.readiness?.type, 'exec')
  assert.is(log?.name, 'log')
  await docker.ok(ash, 'service', 'rm', 'web')
  await awaitPods('web', 0)
})

test('tutti scales and removes a service of docker, and docker sees the change', async () => {
  const service = ['service', 'create', '--detach', '--name', 'api', '--label', 'team=shop']
  await docker.ok(ash, ...service, TEST_IMAGE, 'sleep', '100000')
  await awaitPods('api', 1)
  await tutti(['scale', 'api=2'])
  await awaitPods('api', 2)
  const format = '{{.Spec.Mode.Replicated.Replicas}} {{.Spec.Labels.team}}'
  assert.is(await docker.ok(ash, 'service', 'inspect', '-f', format, 'api'), '2 shop')
  await tutti(['rm', 'api'])
  assert.match(await docker.refused(ash, 'service', 'inspect', 'api'), /no such service: api/i)
})

test('tutti manages a container of docker run as a workload', async () => {
  const run = [
    'run',
    '--detach',
    '--name',
    'r1',
    '--restart',
    'unless-stopped',
    TEST_IMAGE,
    'sleep',
    '100000',
  ]
  const id = await docker.ok(ash, ...run)
  await awaitPods('r1', 1)
  await tutti(['scale', 'r1=2'])
  await awaitPods('r1', 2)
  assert.is(
    await docker.ok(ash, 'inspect', '-f', '{{.Id}} {{.HostConfig.RestartPolicy.Name}}', 'r1'),
    `${id} unless-stopped`,
  )
  assert.match(await docker.ok(ash, 'ps', '--format', '{{.Names}}'), /^r1\.2$/m)
  await tutti(['rm', 'r1'])
  assert.match(await docker.refused(ash, 'inspect', 'r1'), /no such object: r1/i)
})

test.run()
