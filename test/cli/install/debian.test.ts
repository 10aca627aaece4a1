/**
 * Installs the packages that bundle Node.js on a fresh Debian: the .deb runs a service, and the single file runs the
 * demo.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import { DebianMachine } from '../../harness/machine/debian-machine.ts'
import { Service } from '../../harness/machine/service.ts'
import { run, until } from '../../harness/run-command.ts'
import { withDemo } from '../with-demo.ts'
import { survivesKill } from './survives-kill.ts'

const PACK = fileURLToPath(new URL('../../../cli/packaging/package.mjs', import.meta.url))
const PACKED_WITHIN_MS = 300_000
const ANSWER_WITHIN_MS = 30_000
const UPGRADED_WITHIN_MS = 120_000
const FOLDER = '/root/packages'
const DATA = '/var/lib/tutti'
const FLAGS = '--listen 127.0.77.1:7701 --api off --runtime process'
/** A fake systemctl that only records a restart. The test restarts the service itself. */
const SYSTEMCTL = '#!/bin/sh\n[ "$1" != restart ] || touch /run/restart\n'

const test = suite<{ machine: DebianMachine; file: string; deb: string }>('packages with their own Node.js')

test.before(async context => {
  context.machine = new DebianMachine()
  const folder = join(context.machine.root, FOLDER)
  mkdirSync(folder)
  const packed = await run(process.execPath, [PACK, '--fast', '--to', folder], {
    timeoutMs: PACKED_WITHIN_MS,
  })
  assert.is(packed.code, 0, packed.stderr)
  const [file = '', deb = ''] = packed.stdout.trim().split('\n')
  context.file = file.slice(context.machine.root.length)
  context.deb = deb.slice(context.machine.root.length)
})
test.after(({ machine }) => machine?.remove())

test('the Debian package runs a node as a service, and its pods keep running during an upgrade', async ({
  machine,
  deb,
}) => {
  const mustRun = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await machine.run(args)
    assert.is(code, 0, `${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }
  const fileOf = (path: string): string => join(machine.root, path)
  const pods = () => mustRun('tutti', 'ps', '-o', 'jsonl')
  const isUp = () =>
    until('the node to respond', ANSWER_WITHIN_MS, async () =>
      (await machine.run(['tutti', 'status'])).code === 0 ? true : null,
    )

  assert.match(await mustRun('dpkg', '-i', deb), /installed and not started/)
  await mustRun('test', '-f', '/usr/lib/tutti/cli/examples/wordpress/compose.yaml')
  const unit = readFileSync(fileOf('/usr/lib/systemd/system/tutti.service'), 'utf8')
  const environment = { TUTTI_DATA: DATA, TUTTI_START: FLAGS }
  writeFileSync(fileOf('/usr/local/bin/systemctl'), SYSTEMCTL, { mode: 0o755 })
  const service = new Service(unit, fileOf(DATA), environment, args =>
    machine.command(args, [`TUTTI_DATA=${DATA}`]),
  )
  try {
    service.start()
    await isUp()
    await mustRun('tutti', 'run', '--name', 'web', '--', 'sleep', '1000')
    const { id, containers } = JSON.parse(await pods())
    const upgraded = machine.run(['tutti', 'upgrade', deb], UPGRADED_WITHIN_MS)
    const isRestarted = () => (existsSync(fileOf('/run/restart')) ? true : null)
    await until('the upgrade to restart the service', UPGRADED_WITHIN_MS, isRestarted)
    assert.is(await service.stop(), 0)
    service.start()
    const { code, stderr } = await upgraded
    assert.is(code, 0, stderr)
    assert.match(stderr, /runs tutti_\S+\.deb/)
    const after = JSON.parse(await pods())
    assert.equal(
      [after.id, after.containers, after.restarts],
      [id, containers, 0],
      'the pod was not restarted',
    )
    await mustRun('tutti', 'rm', 'web')
    assert.ok(readdirSync(fileOf('/var/cache/tutti')).length > 0, 'compiled code is cached')
  } finally {
    await service.stop()
    await killOrphans(machine.root)
  }
  await mustRun('dpkg', '--remove', 'tutti')
  assert.ok(existsSync(fileOf(DATA)), 'a removal keeps the data')
  await mustRun('dpkg', '--purge', 'tutti')
  for (const path of [DATA, '/usr/lib/tutti', '/var/cache/tutti', '/etc/default/tutti', '/usr/bin/tutti'])
    assert.not.ok(existsSync(fileOf(path)), `${path} is gone`)
})

test('the single file runs the demo, whose cluster survives kill -9', async ({ machine, file }) => {
  const [program, ...args] = machine.command([file, 'demo', '--runtime', 'process'])
  await withDemo({ program, args, directory: machine.root }, async demo => {
    assert.match(demo.output, new RegExp(`^ +\\.${file} ps `, 'm'), 'its hints name the file')
    assert.match(
      await (await fetch('http://127.0.0.1:7700/')).text(),
      /<title>/,
      'the single file includes the dashboard',
    )
    await survivesKill(machine.command([file]))(demo)
  })
})

test('the single file rejects a cache directory that belongs to another user', async ({ machine, file }) => {
  await machine.run(['install', '-d', '-o', 'nobody', '/tmp/foreign'])
  const { code, stderr } = await machine.run(['env', 'TUTTI_CACHE=/tmp/foreign', file, 'version'])
  assert.is(code, 1)
  assert.match(stderr, /belongs to another user/)
})

test.run()
