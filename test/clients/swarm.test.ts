/**
 * The Swarm commands of the docker CLI, against a cluster with container engines: services, secrets, configs, stacks
 * and nodes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { DockerClient } from './docker-client.ts'
import { imageSettingTests } from './image-settings.ts'

/** The client waits for the tasks to converge, and then 5 s more. */
const UPDATED_WITHIN_MS = 120_000
/** Nothing listens at this registry address, so no real registry is queried for the image. */
const IMAGE = '127.0.0.1:5000/box:latest'

const [program = ''] = needDockerClients()
const client = new DockerClient(program)
const folder = mkdtempSync(join(tmpdir(), 'tutti-stack-'))
let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let birch: DemoNode

/** Runs a command that waits for tasks to converge, with a longer timeout. */
const runAndWait = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await client.run(ash, args, undefined, UPDATED_WITHIN_MS)
  assert.is(code, 0, `docker ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

const inspected = (format: string, name: string): Promise<string> =>
  client.ok(birch, 'service', 'inspect', '--format', format, name)

test.before(async () => {
  engine = await startDockerEngine()
  engine.docker('tag', TEST_IMAGE, IMAGE)
  cluster = await LocalCluster.startOn(engine, 2)
  ;[ash, birch] = [cluster.node(0), cluster.node(1)]
})

test.after(async () => {
  client.close()
  rmSync(folder, { recursive: true, force: true })
  await cluster?.stop()
})

test('swarm init and swarm join succeed, so existing scripts keep working', async () => {
  assert.match(await client.ok(ash, 'swarm', 'init', '--advertise-addr', '127.0.0.1'), 'is now a manager')
  const token = await client.ok(ash, 'swarm', 'join-token', '--quiet', 'worker')
  assert.match(await client.ok(birch, 'swarm', 'join', '--token', token, ash.peerAddress), 'joined a swarm')
  const other = await client.refused(birch, 'swarm', 'join', '--token', 'SWMTKN-1-x-y', ash.peerAddress)
  assert.match(other, 'This node is already part of a swarm')
  assert.is(await client.ok(birch, 'info', '--format', '{{.Swarm.LocalNodeState}}'), 'active')
})

test('a service is created, scaled, updated, rolled back and removed', async () => {
  const command = ['sh', '-c', 'echo "task $SLOT on $(hostname)"; exec sleep 1000']
  const names = ['--env', 'SLOT={{.Task.Slot}}', '--hostname', 'box{{.Task.Slot}}-{{.Node.Hostname}}']
  const flags = ['--replicas', '1', ...names, '--stop-grace-period', '1s']
  await runAndWait('service', 'create', '--quiet', '--name', 'web', ...flags, IMAGE, ...command)
  await runAndWait('service', 'scale', 'web=2')
  const logs = await client.ok(birch, 'service', 'logs', '--raw', 'web')
  assert.match(logs.split('\n').sort().join(), /^task 1 on box1-(ash|birch),task 2 on box2-(ash|birch)$/)
  await runAndWait('service', 'update', '--quiet', '--update-parallelism', '0', '--env-add', 'B=2', 'web')
  const env = '{{json .Spec.TaskTemplate.ContainerSpec.Env}}'
  // The client sends the variables in no fixed order.
  const variables = JSON.parse(await inspected(env, 'web')) as readonly string[]
  assert.equal(variables.toSorted(), ['B=2', 'SLOT={{.Task.Slot}}'])
  assert.is(await inspected('{{.UpdateStatus.State}}', 'web'), 'completed')
  await runAndWait('service', 'rollback', '--quiet', 'web')
  assert.is(await inspected(env, 'web'), '["SLOT={{.Task.Slot}}"]')
  const taken = await client.refused(ash, 'service', 'create', '--detach', '--name', 'web', IMAGE)
  assert.match(taken, 'name conflicts with an existing object: service web already exists')
  await client.ok(ash, 'service', 'rm', 'web')
  assert.match(await client.refused(birch, 'service', 'inspect', 'web'), /no such service: web/i)
})

test('a change by tutti is visible to docker, and a field without effect gives a warning', async () => {
  await client.ok(ash, 'service', 'create', '--detach', '--name', 'api', IMAGE, 'sleep', '1000')
  const { code } = await cluster.tutti(ash, ['scale', 'api=0'])
  assert.is(code, 0)
  assert.is(await inspected('{{.Spec.Mode.Replicated.Replicas}}', 'api'), '0')
  const warned = await client.run(ash, ['service', 'update', '--detach', '--restart-window', '3s', 'api'])
  assert.match(warned.stderr + warned.stdout, 'RestartPolicy.Window has no effect')
  await client.ok(ash, 'service', 'rm', 'api')
})

test('a replicated job completes, and the client then exits', async () => {
  const mode = ['--mode', 'replicated-job', '--replicas', '3', '--max-concurrent', '2']
  const output = await runAndWait('service', 'create', '--name', 'import', ...mode, IMAGE, 'true')
  assert.match(output, 'job complete')
  assert.match(
    await client.ok(birch, 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}'),
    'import 0/3 (3/3 completed)',
  )
  await client.ok(ash, 'service', 'rm', 'import')
})

test('secrets and configs follow Docker’s rules, and inspect never returns a secret’s data', async () => {
  const create = (kind: string, name: string, input: string) =>
    client.run(ash, [kind, 'create', name, '-'], input)
  assert.is((await create('secret', 'key', 'sesame')).code, 0)
  assert.match((await create('secret', 'key', 'sesame')).stderr, 'secret key already exists')
  assert.match(
    (await create('secret', 'big', 'x'.repeat(512_000))).stderr,
    'secret data must be larger than 0 and less than 512000 bytes',
  )
  assert.is((await create('config', 'conf', 'mode=fast')).code, 0)
  assert.match(await client.ok(birch, 'config', 'inspect', '--pretty', 'conf'), 'mode=fast')
  const inspection = await client.ok(birch, 'secret', 'inspect', 'key')
  assert.ok(!inspection.includes('Data') && !inspection.includes('sesame'), inspection)
  const files = ['--secret', 'key', '--config', 'source=conf,target=/etc/app.conf,mode=0400,uid=5']
  const script = 'cat /run/secrets/key /etc/app.conf; stat -c " %u %a" /etc/app.conf; exec sleep 1000'
  await runAndWait('service', 'create', '--quiet', '--name', 'reader', ...files, IMAGE, 'sh', '-c', script)
  assert.is(await client.ok(birch, 'service', 'logs', '--raw', 'reader'), 'sesamemode=fast 5 400')
  const used = 'is in use by the following service: reader'
  assert.match(await client.refused(ash, 'secret', 'rm', 'key'), `secret 'key' ${used}`)
  assert.match(await client.refused(ash, 'config', 'rm', 'conf'), `config 'conf' ${used}`)
  await client.ok(ash, 'service', 'rm', 'reader')
  await client.ok(ash, 'secret', 'rm', 'key')
  await client.ok(ash, 'config', 'rm', 'conf')
})

const stackOf = (...services: readonly string[]): string => `
services:
${services.map(name => `  ${name}: { image: "${IMAGE}", command: ${PROGRAM}, stop_grace_period: 1s, secrets: [pw] }`).join('\n')}
secrets: { pw: { file: ${join(folder, 'pw')} } }
`
const PROGRAM = JSON.stringify(['sh', '-c', 'mkdir /w; cat /run/secrets/pw > /w/pw; exec httpd -f -h /w'])

test('a stack is deployed, updated, pruned and removed, and its services resolve each other', async () => {
  const file = join(folder, 'stack.yml')
  writeFileSync(join(folder, 'pw'), 'sesame')
  writeFileSync(file, stackOf('web', 'db'))
  await runAndWait('stack', 'deploy', '--detach=false', '--compose-file', file, 'shop')
  assert.match(await client.ok(birch, 'stack', 'ls', '--format', '{{.Name}} {{.Services}}'), 'shop 2')
  const tasks = (...options: readonly string[]): Promise<string> =>
    client.ok(birch, 'stack', 'ps', ...options, 'shop')
  // A task that moves to the other node is briefly listed twice.
  const names = await tasks('--filter', 'desired-state=running', '--format', '{{.Name}}')
  assert.equal([...new Set(names.split('\n'))].sort(), ['shop_db.1', 'shop_web.1'])
  assert.match(await tasks('--format', '{{.Error}}'), /^\s*$/, 'no task has failed')
  assert.is(await client.ok(ash, 'exec', 'shop_web.1', 'wget', '-qO-', 'http://db/pw'), 'sesame')
  writeFileSync(file, stackOf('web', 'cache'))
  await runAndWait('stack', 'deploy', '--detach=false', '--prune', '--compose-file', file, 'shop')
  const services = await client.ok(birch, 'stack', 'services', '--format', '{{.Name}}', 'shop')
  assert.equal(services.split('\n').sort(), ['shop_cache', 'shop_web'])
  await client.ok(ash, 'stack', 'rm', 'shop')
  assert.is(await client.ok(birch, 'stack', 'ls', '--quiet').catch(() => ''), '')
  assert.is(await client.ok(birch, 'secret', 'ls', '--quiet'), '')
})

imageSettingTests(test, () => ({ engine, cluster, client }))

test('node update sets labels and availability, and promote and rm of a live node are rejected', async () => {
  const spec = (): Promise<string> =>
    client.ok(ash, 'node', 'inspect', '--format', '{{json .Spec}}', birch.name)
  const update = (...flags: readonly string[]) => client.ok(ash, 'node', 'update', ...flags, birch.name)
  await update('--availability', 'pause', '--label-add', 'zone=east')
  assert.match(await spec(), /"zone":"east".*"Availability":"pause"/)
  await update('--availability', 'drain', '--label-rm', 'zone')
  assert.ok(!(await spec()).includes('zone'))
  assert.match(await client.ok(birch, 'node', 'ls'), /birch +Ready +Drain/)
  await update('--availability', 'active')
  assert.match(await spec(), '"Availability":"active"')
  assert.match(
    await client.refused(ash, 'node', 'promote', birch.name),
    'the cluster chooses its voters automatically',
  )
  assert.match(await client.refused(ash, 'node', 'rm', birch.name), 'birch is running')
})

test.run()
