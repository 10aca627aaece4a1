/**
 * Each directive is implemented, gets a warning, or is rejected. Units that are already stored can still be read and
 * stopped.
 */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readUnits } from '../../../../cli/units/read-units.ts'
import { rowsOf } from '../../../../node/api/manifests/paths.ts'
import { readUnitFile } from '../../../../node/dialects/fleet/units/syntax/file.ts'
import { UNITS } from '../../../../node/dialects/fleet/units/translation.ts'
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { acceptUnit } from './run-unit.ts'

test.after(closeAll)

const SERVICE = 'ExecStart=/bin/sleep 9'
const fixture = <Value>(name: string): Value =>
  JSON.parse(readFileSync(new URL(name, import.meta.url), 'utf8'))

test('every directive that systemd 252 lists has a row in the table', () => {
  const rows = new Set([...rowsOf(UNITS.fields)].map(([path]) => path))
  const paths = Object.entries(fixture<Record<string, string>>('systemd-directives.json')).flatMap(
    ([path, names]) => names.split(' ').map(name => `${path}.${name}`),
  )
  assert.equal(
    paths.filter(path => !rows.has(path)),
    [],
  )
})

test('a security directive that Tutti cannot enforce is rejected', () => {
  for (const line of [
    'DynamicUser=yes',
    'ProtectSystem=strict',
    'ProtectHome=no\nProtectHome=read-only',
    'CapabilityBoundingSet=',
    'RootDirectory=/srv/jail',
    'SystemCallFilter=@system-service',
    'IPAddressDeny=any',
    'DevicePolicy=closed',
    'ProtectSomethingNew=yes',
    '[Unit]\nConditionFirstBoot=yes',
  ])
    assert.throws(() => acceptUnit(`${SERVICE}\n${line}`), /is not supported/, line)
})

test('a disabled security directive gets no warning', () => {
  const lines =
    'ProtectSystem=no\nPrivateTmp=False\nDynamicUser=yes\nDynamicUser=0\nReadOnlyPaths=/a\nReadOnlyPaths=\nDevicePolicy=auto'
  assert.equal(acceptUnit(`${SERVICE}\n${lines}`).warnings, [])
})

test('a directive that is ignored in its context gets a warning', () => {
  const docker = 'ExecStart=/usr/bin/docker run busybox'
  for (const [lines, expected] of [
    [`${docker}\nUser=core`, /^User has no effect/],
    [`${docker}\nEnvironmentFile=/etc/a`, /^EnvironmentFile has no effect/],
    [`${docker}\nRestart=on-abort`, /^Restart=on-abort has no effect/],
    [`${SERVICE}\nMemoryMax=1G`, /^MemoryMax as a limit/],
    [`${SERVICE}\nUser=a\nExecStartPre=+/bin/true`, /^the prefix \+/],
    [`${SERVICE} %y %%y`, /^%y in ExecStart/],
    [`${SERVICE}\nWorkingDirectory=/srv/%H`, /^%H in WorkingDirectory/],
    [`${SERVICE}\n[Unit]\nRequires=b.service`, /add After/],
  ] as const)
    assert.match(acceptUnit(lines).warnings.join('\n'), expected)
})

test('tutti apply reports warnings for a service and its socket, and rejects unenforceable directives', () => {
  const warnings: string[] = []
  const read = (service: string, socket: string) =>
    readUnits(
      new Map([
        ['a.service', `[Service]\n${SERVICE}\n${service}`],
        ['a.socket', `[Socket]\nListenStream=80\n${socket}`],
      ]),
      text => warnings.push(text),
    )
  read('Nice=5', 'Backlog=9')
  assert.match(
    warnings.join('\n'),
    /^a\.service: \S+Nice has no effect.*\na\.service: socket\.Backlog has no effect/,
  )
  assert.throws(() => read('DynamicUser=yes', ''), /a\.service: \S+DynamicUser is not supported/)
  assert.throws(() => read('', 'BindToDevice=lo'), /BindToDevice is not supported/)
  assert.throws(() => read('', '[Unit]\nConditionPathExists=/a'), /move the line to the service/)
})

const openApi = async () => {
  const { world, local } = await startApiCluster(['ash'])
  const call = (method: string, name: string, body?: object) =>
    ask(local, `/fleet/v1/units/${name}`, { method, ...(body && { body }) })
  return { world, call }
}

test('the API warns and rejects for services, templates and sockets', async () => {
  const { call } = await openApi()
  const put = (name: string, text: string) => call('PUT', name, { options: readUnitFile(text) })
  for (const [name, text, harmless, protective] of [
    ['a.service', `[Service]\n${SERVICE}`, 'Nice=5', 'PrivateTmp=yes'],
    ['b@.service', `[Service]\n${SERVICE}`, 'Nice=5', 'PrivateTmp=yes'],
    ['a.socket', '[Socket]\nListenStream=80', 'Backlog=5', 'IPAddressDeny=any'],
  ] as const) {
    assert.is((await put(name, `${text}\n${protective}`)).status, 400, name)
    assert.match(String((await put(name, `${text}\n${harmless}`)).headers.warning), /has no effect/, name)
  }
  const waiting = await put(
    'c.service',
    `[Unit]\nRequires=pg.service\nAfter=pg.service\n[Service]\n${SERVICE}`,
  )
  assert.match(String(waiting.headers.warning), /waits for pg\.service/)
})

/** What the translation before `revision` 2 stored for each of these files. */
type Stored = {
  readonly file: string
  readonly spec: WorkloadSpec
  readonly manifest: { dialect: string; text: string }
}

for (const { file, spec, manifest } of fixture<readonly Stored[]>('earlier-units.json'))
  test(`the unit ${spec.name} from an earlier version is returned as written, stops unchanged, and is retranslated on start`, async () => {
    const { world, call } = await openApi()
    world.log.commit({ type: 'workload/Apply', spec, manifest, checkIndex: null, atMs: 0 })
    const name = `${spec.name}.service`
    const getUnit = async () => (await call('GET', name)).json<{ options: unknown; desiredState: string }>()
    const specNow = () => world.log.state.workloads.get(spec.name)!.spec
    assert.equal((await getUnit()).options, readUnitFile(file))
    for (const desiredState of ['loaded', 'inactive']) {
      assert.is((await call('PUT', name, { desiredState })).status, 204)
      assert.equal(
        [(await getUnit()).desiredState, specNow().pod.containers],
        [desiredState, spec.pod.containers],
      )
    }
    const started = await call('PUT', name, { desiredState: 'launched' })
    assert.is(started.status, file.includes('DynamicUser') ? 400 : 204, started.text)
    assert.equal((await getUnit()).options, readUnitFile(file))
    if (started.status === 204) {
      const { mayReachNode: _, ...pod } = specNow().pod
      assert.equal({ ...specNow(), pod }, acceptUnit(file, name).change.spec)
    }
    assert.is((await call('DELETE', name)).status, 204)
  })

test.run()
