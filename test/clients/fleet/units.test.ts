/** fleet units on real nodes: placement, failover, dependencies, timers and socket activation. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import { readUnitFile } from '../../../node/dialects/fleet/units/syntax/file.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needDockerClients, needKubectl } from '../../harness/prerequisites/clients.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'
import { DockerClient } from '../docker-client.ts'
import { KubectlClient } from '../kubectl-client.ts'

const SOON_MS = 30_000
const PORT = 8611

let cluster: LocalCluster
let client: Awaited<ReturnType<typeof clientOf>>
test.before(async () => {
  cluster = await LocalCluster.start(4)
  client = await clientOf(cluster)
})
test.after(() => cluster?.stop())

const send = async (method: string, path: string, document?: object) => {
  const { status, text: body } = await client.send(method, `/fleet/v1/${path}`, document)
  assert.ok(status < 300, `${method} ${path}: ${status} ${body}`)
  return body === '' ? null : JSON.parse(body)
}

const start = async (units: Readonly<Record<string, string>>, desiredState = 'launched') => {
  for (const [name, file] of Object.entries(units))
    await send('PUT', `units/${encodeURIComponent(name)}`, {
      name,
      desiredState,
      options: readUnitFile(file),
    })
}

type UnitState = { readonly name: string; readonly machineID: string; readonly systemdActiveState: string }
const activeUnits = async (): Promise<ReadonlyMap<string, string>> => {
  const { states } = (await send('GET', 'state')) as { readonly states: readonly UnitState[] }
  return new Map(
    states
      .filter(({ systemdActiveState }) => systemdActiveState === 'active')
      .map(({ name, machineID }) => [name, machineID]),
  )
}

const WEB = `
[Service]
ExecStart=/bin/sleep 1000
Restart=always
TimeoutStopSec=1s

[X-Fleet]
Conflicts=web@*.service
`
const BEACON = `
[Service]
ExecStart=/bin/sh -c "while true; do echo web@%i runs; sleep 1; done"
Restart=always
TimeoutStopSec=1s

[X-Fleet]
MachineOf=web@%i.service
`

test('Conflicts separates units, MachineOf colocates a sidekick, and both fail over when their machine dies', async () => {
  await start({
    'web@1.service': WEB,
    'web@2.service': WEB,
    'beacon@1.service': BEACON,
    'beacon@2.service': BEACON,
  })
  const placed = () =>
    until('all four units to be active', SOON_MS, async () => {
      const active = await activeUnits()
      return active.size === 4 ? active : null
    })
  const assertPlacement = (units: ReadonlyMap<string, string>): void => {
    assert.is.not(units.get('web@1.service'), units.get('web@2.service'))
    for (const at of [1, 2]) assert.is(units.get(`beacon@${at}.service`), units.get(`web@${at}.service`))
  }
  const before = await placed()
  assertPlacement(before)
  const machine = before.get('web@1.service')!
  const { machines } = (await send('GET', 'machines')) as {
    readonly machines: readonly { readonly id: string; readonly primaryIP: string }[]
  }
  const { primaryIP } = machines.find(({ id }) => id === machine)!
  const victim = cluster.nodes.find(({ address }) => address === primaryIP)!
  victim.kill()
  await killOrphans(join(cluster.directory, victim.name))
  const after = await until('the units to be rescheduled', SOON_MS, async () => {
    const active = await activeUnits()
    return active.size === 4 && ![...active.values()].includes(machine) ? active : null
  })
  assertPlacement(after)
  cluster.restart(victim)
  await victim.ready(AbortSignal.timeout(SOON_MS))
  for (const name of after.keys()) await send('DELETE', `units/${encodeURIComponent(name)}`)
})

test('stopping a unit runs its ExecStop, and that of a sidekick with BindsTo', async () => {
  const [registered, graceful] = ['registered', 'graceful'].map(name => join(cluster.directory, name)) as [
    string,
    string,
  ]
  await start({
    'hello.service': `[Unit]
Wants=postgresql.service
After=postgresql.service
[Service]
ExecStart=/bin/sh -c "trap 'touch ${graceful}; exit' USR1; touch ${graceful}.ready; sleep 1000 & wait"
ExecStartPost=/bin/sh -c "until [ -e ${graceful}.ready ]; do sleep 0.1; done"
ExecStop=/bin/kill -USR1 $MAINPID`,
    'discovery.service': `[Unit]
BindsTo=hello.service
After=hello.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/touch ${registered}
ExecStop=/bin/rm ${registered}`,
  })
  await until('the sidekick to register', SOON_MS, async () =>
    (await send('GET', 'state/discovery.service')).systemdSubState === 'exited' ? true : null,
  )
  assert.ok(existsSync(registered), 'ExecStart has run')
  await send('PUT', 'units/hello.service', { desiredState: 'loaded' })
  await until('both ExecStop commands to run', SOON_MS, async () =>
    existsSync(graceful) && !existsSync(registered) ? true : null,
  )
  for (const name of ['discovery', 'hello']) await send('DELETE', `units/${name}.service`)
})

test('a service that exits during ExecStartPost reports its own result', async () => {
  await start({ 'brief.service': '[Service]\nExecStart=/bin/true\nExecStartPost=/bin/sleep 1' })
  const ended = await until('the pod to exit', SOON_MS, async () => {
    const pods = await cluster.node(0).client(AbortSignal.timeout(SOON_MS)).pods()
    return (
      pods.find(({ workload, state }) => workload === 'brief' && /^(?:succeeded|failed)$/.test(state)) ?? null
    )
  })
  assert.is(ended.state, 'succeeded')
  await send('DELETE', 'units/brief.service')
})

test('a unit with User gets its runtime directory, umask and output file, and cannot gain privileges', async () => {
  needRoot()
  const name = `tutti-test-${process.pid}`
  const [file, log] = ['limited.service', 'limited.log'].map(each => join(cluster.directory, each)) as [
    string,
    string,
  ]
  const command =
    'id -un; umask; stat -c %%U:%%a $$RUNTIME_DIRECTORY; grep -c NoNewPrivs:.1 /proc/self/status; exec sleep 1000'
  const lines = `User=nobody\nUMask=0077\nRuntimeDirectory=${name}\nRuntimeDirectoryMode=0750\nStandardOutput=append:${log}`
  writeFileSync(
    file,
    `[Service]\n${lines}\nNice=5\nExecStart=/bin/sh -c "${command}"\nExecStop=/usr/bin/id -un`,
  )
  const printed = (text: string) =>
    until(text, SOON_MS, async () =>
      existsSync(log) && readFileSync(log, 'utf8').startsWith(text) ? true : null,
    )
  try {
    const { code, stderr } = await cluster.tutti(cluster.nodes[0]!, ['apply', '-f', file])
    assert.is(code, 0, stderr)
    assert.match(stderr, /limited\.service: \S+Nice has no effect/)
    await printed('nobody\n0077\nnobody:750\n1\n')
    await send('DELETE', 'units/limited.service')
    await printed('nobody\n0077\nnobody:750\n1\nnobody\n')
  } finally {
    rmSync(`/run/${name}`, { recursive: true, force: true })
  }
})

test('a timer runs its service repeatedly until the timer is stopped', async () => {
  const folder = join(cluster.directory, 'timer')
  mkdirSync(folder)
  const file = join(folder, 'ticks')
  await start({ 'tick.service': `[Service]\nExecStart=/bin/sh -c "echo tick >> ${file}"` }, 'inactive')
  await start({ 'tick.timer': '[Timer]\nOnUnitActiveSec=1s\nPersistent=yes' })
  const count = (): number => (existsSync(file) ? readFileSync(file, 'utf8').split('\n').length - 1 : 0)
  await until('three runs', SOON_MS, () => Promise.resolve(count() >= 3 ? true : null))
  await send('PUT', 'units/tick.timer', { desiredState: 'inactive' })
  const { currentState } = await send('GET', 'units/tick.timer')
  assert.is(currentState, 'inactive')
  await send('DELETE', 'units/tick.timer')
  await send('DELETE', 'units/tick.service')
})

/** A server that exits after 900 requests or on SIGTERM, once it has served all accepted connections. */
const SERVER = `
let count = 0
const end = code => server.close(() => process.exit(code));
process.on('SIGTERM', () => end(0));
const server = require('node:net').createServer(client => client.once('data', () => {
  if (++count === 900) end(1);
  client.end('HTTP/1.1 200 OK\\r\\ncontent-length: 6\\r\\nconnection: close\\r\\n\\r\\nserved')
})).listen({ fd: 3 })`

test('socket activation loses none of 10,000 requests across ten crashes and ten restarts of the service', async () => {
  const script = join(cluster.directory, 'server.js')
  writeFileSync(script, SERVER)
  const { machines } = await send('GET', 'machines')
  const [{ id, primaryIP: host }] = machines
  const service = `[Service]\nExecStart=${process.execPath} ${script}\nRestart=always\nTimeoutStopSec=10s`
  await start({ 'shop.service': `${service}\n[X-Fleet]\nMachineID=${id}` }, 'inactive')
  await start({ 'shop.socket': `[Socket]\nListenStream=${PORT}` })
  const fetchPage = (): Promise<string> =>
    new Promise((resolve, reject) => {
      get({ host, port: PORT, agent: false }, (response: IncomingMessage) => resolve(text(response))).on(
        'error',
        reject,
      )
    })
  await until('the first response', SOON_MS, () => fetchPage().catch(() => null))
  const ash = cluster.node(0).client(AbortSignal.timeout(120_000))
  const podOfShop = async () =>
    (await ash.pods()).find(({ workload, state }) => workload === 'shop' && state === 'running')
  let count = 0
  let isOver = false
  let failures = 0
  const clients = Array.from({ length: 20 }, async () => {
    for (; !isOver || count < 10_000; count++) assert.is(await fetchPage(), 'served')
  })
  for (let restart = 0; restart < 10; restart++) {
    const before = await until('a running pod', SOON_MS, async () => (await podOfShop()) ?? null)
    const served = count
    await until('1,000 more requests', SOON_MS, () => Promise.resolve(count > served + 1_000 ? true : null))
    failures += await until(
      'the crash to be reported',
      SOON_MS,
      async () => (await podOfShop())?.restarts || null,
    )
    await ash.restart('shop')
    await until('a replacement pod', SOON_MS, async () => {
      const pod = await podOfShop()
      return pod !== undefined && pod.id !== before.id ? true : null
    })
  }
  isOver = true
  await Promise.all(clients)
  assert.ok(failures >= 10, `${failures} failures`)
  await send('DELETE', 'units/shop.socket')
  await send('DELETE', 'units/shop.service')
})

test('tutti apply accepts a folder of units, and docker and kubectl list and remove them', async () => {
  const folder = join(cluster.directory, 'units')
  mkdirSync(folder)
  const sleep = '[Service]\nExecStart=/bin/sleep 1000\nTimeoutStopSec=1s\n'
  writeFileSync(join(folder, 'one.service'), sleep)
  writeFileSync(join(folder, 'two.service'), `\uFEFF${sleep.replaceAll('\n', '\r\n')}`)
  writeFileSync(join(folder, 'night.service'), '[Service]\nExecStart=/bin/true\n')
  writeFileSync(join(folder, 'night.timer'), '[Timer]\nOnCalendar=daily\n')
  writeFileSync(join(folder, 'many@.service'), sleep)
  const [ash] = cluster.nodes
  const tutti = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.tutti(ash!, args)
    assert.is(code, 0, `tutti ${args.join(' ')}: ${stderr}`)
    return stdout
  }
  await tutti('apply', '-f', folder, '-f', join(folder, 'many@7.service'))
  const names = async () => [...(await activeUnits()).keys()].sort()
  assert.equal(await names(), ['many@7.service', 'one.service', 'two.service'])
  assert.match(await tutti('graph'), /^night +○ scheduled +in /m)
  const docker = new DockerClient(needDockerClients().at(-1)!)
  const kubectl = await KubectlClient.create(needKubectl(), cluster, ash!)
  assert.match(await docker.ok(ash!, 'ps', '--format', '{{.Names}}'), /^one\.1$/m)
  await docker.ok(ash!, 'service', 'rm', 'one')
  assert.match(await kubectl.ok('get', 'deployments'), /^two +1\/1/m)
  await kubectl.ok('delete', 'deployment', 'two')
  await tutti('stop', 'many@7')
  await until('all three units to stop', SOON_MS, async () => ((await names()).length === 0 ? true : null))
  docker.close()
  kubectl.close()
  const wrong = join(folder, 'wrong.service')
  writeFileSync(wrong, '[Service]\nRestart=sometimes\nExecStart=/bin/true\n')
  const refused = await cluster.tutti(ash!, ['apply', '-f', wrong])
  assert.is(refused.code, 2)
  assert.match(refused.stderr, /wrong\.service: Restart must be one of no, always/)
})

test.run()
