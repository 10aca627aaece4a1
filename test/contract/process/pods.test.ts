/** The pod fields that the process runtime implements with host features, and those that it rejects. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { RunMount } from '../../../node/runtime/pod-sandbox.ts'
import { hostAbilities } from '../../../node/runtime/process/host-features.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { makeProcessSandbox, type ProcessSandbox } from '../../harness/process-sandbox.ts'
import { failureFrom, makeRun, prepared } from '../runtime-suite.ts'

// Some of these tests run commands as other users, or chown files to them.
needRoot()

type Context = { sandbox: ProcessSandbox; runtime: Runtime; host: string }

const owner = { cluster: 'fields', node: 'ash' }
const open = (directory: string, isRoot = true): Runtime => {
  const abilities = hostAbilities(process.env.PATH)
  const limited = { ...abilities, isRoot, canMount: async () => isRoot && (await abilities.canMount()) }
  const environment = { PATH: process.env.PATH }
  return createProcessRuntime({
    owner,
    directory,
    environment,
    clock: systemClock(),
    log: silentLog,
    abilities: limited,
  })
}

const story = suite<Context>('a pod on the process runtime')
story.before(context => {
  context.sandbox = makeProcessSandbox()
  context.host = mkdtempSync(join(tmpdir(), 'tutti-host-'))
  context.runtime = open(context.sandbox.directory)
})
story.after.each(async ({ runtime }) => {
  for (const { key } of await runtime.list()) {
    await runtime.remove(key)
    await runtime.closePod(key)
  }
})
story.after(async ({ runtime, sandbox, host }) => {
  await runtime.close()
  sandbox.close()
  rmSync(host, { recursive: true, force: true })
})

const script = (text: string, over: Partial<ContainerSpec> = {}, mounts: readonly RunMount[] = []) => ({
  ...makeRun(owner, null, ['sh', '-c', text], over),
  mounts,
})

const linesOf = async (runtime: Runtime, run: ContainerRun): Promise<string[]> => {
  const lines: string[] = []
  const signal = new AbortController().signal
  for await (const { line } of runtime.logs(run.key, { follow: true, tail: null, signal })) lines.push(line)
  return lines
}

const output = async (runtime: Runtime, run: ContainerRun): Promise<string[]> => {
  await runtime.start(await prepared(runtime, run))
  return linesOf(runtime, run)
}

story(
  'a command runs with the requested user, groups, ulimits and working directory',
  async ({ runtime, sandbox }) => {
    const text =
      'id -u; id -g; id -G; pwd; ulimit -n; : > own; echo $HOME; ls "$PWD/.." 2>&1 | wc -l; grep NoNew /proc/self/status'
    const over = { user: 'nobody', groups: ['daemon'], ulimits: { nofile: [77, 99] as const } }
    const run = script(text, over)
    const folder = join(sandbox.directory, 'pods', run.key.pod, 'main', 'work')
    const seen = await output(runtime, run)
    assert.equal(seen, ['65534', '65534', '65534 1', folder, '77', '/nonexistent', '1', 'NoNewPrivs:\t1'])
    assert.is(statSync(join(folder, 'own')).uid, 65_534)
    assert.equal(await output(runtime, script('pwd', { workingDir: '/usr/share' })), ['/usr/share'])
  },
)

story(
  'a secret variable is in the environment, but not in run.json or the command line',
  async ({ runtime, sandbox }) => {
    const run = { ...script('echo $TOKEN; sleep 1000'), secretEnv: { TOKEN: 'open-sesame-42' } }
    const { runtimeId } = await runtime.start(await prepared(runtime, run))
    assert.match(
      (await runtime.exec(run.key, ['env'], { timeoutMs: 5_000 })).output,
      /^TOKEN=open-sesame-42$/m,
    )
    const folder = join(sandbox.directory, 'pods', run.key.pod, 'main')
    assert.not.match(readFileSync(join(folder, 'run.json'), 'utf8'), /sesame/)
    assert.not.match(readFileSync(`/proc/${runtimeId.split('-')[0]}/cmdline`, 'utf8'), /sesame/)
  },
)

const volume = (name: string, path: string, more: Partial<RunMount> = {}): RunMount => ({
  path,
  source: { type: 'volume', name },
  ...more,
})

const file = (name: string, text: string) => ({ name, bytes: Buffer.from(text), mode: 0o440 })

for (const isRoot of [true, false])
  story(
    `volumes, directories and files of a pod are ${isRoot ? 'mounted' : 'linked'} at the requested paths`,
    async context => {
      const { sandbox } = context
      const runtime = open(sandbox.directory, isRoot)
      const mounts: RunMount[] = [
        volume(`kept-${isRoot}`, 'data'),
        { path: 'cache', source: { type: 'empty', name: 'cache' } },
        { path: 'fast', source: { type: 'empty', name: 'fast', memoryBytes: 0 } },
        { path: 'conf/app', source: { type: 'files', files: [file('key', 'hidden-words')] } },
      ]
      const text =
        'echo kept >> data/file; echo $TUTTI_MOUNT_CONF_APP; cat conf/app/key; echo; : > cache/a; : > fast/b; ls cache fast; stat -f -c %T fast/ conf/app/'
      const run = script(text, {}, mounts)
      const work = join(sandbox.directory, 'pods', run.key.pod, 'main', 'work')
      const seen = await output(runtime, run)
      assert.equal(seen, [
        `${work}/conf/app`,
        'hidden-words',
        'cache:',
        'a',
        '',
        'fast:',
        'b',
        'tmpfs',
        'tmpfs',
      ])
      const again = {
        ...run,
        spec: { ...run.spec, command: ['sh', '-c', 'ls cache fast | wc -w; wc -l < data/file'] },
      }
      assert.equal(
        await output(runtime, again),
        ['4', '2'].map((line, position) => (position === 1 ? '1' : line)),
      )
      await runtime.remove(run.key)
      const isOpen = async () => (await runtime.openPods()).some(({ pod }) => pod === run.key.pod)
      assert.ok(await isOpen(), 'the pod stays open while it has directories')
      const memory = readFileSync(join(sandbox.directory, 'shared/.memory'), 'utf8')
      assert.ok(existsSync(memory), 'the tmpfs directory exists')
      await runtime.closePod(run.key)
      assert.is(existsSync(memory), false)
      assert.not(await isOpen())
      assert.equal(existsSync(join(sandbox.directory, 'shared', run.key.pod)), false)
      assert.equal(
        await output(runtime, script('cat data/file; ls', {}, [volume(`kept-${isRoot}`, 'data')])),
        ['kept', 'data'],
      )
      await runtime.close()
    },
  )

story('as root, a mount over a host directory is visible only to the command', async ({ runtime, host }) => {
  const over = join(host, 'srv')
  chmodSync(host, 0o755)
  mkdirSync(over)
  writeFileSync(join(over, 'of-the-host'), '')
  const mounts = [
    volume('site', over),
    volume('site', join(over, 'part'), { subPath: 'a/b', readOnly: true }),
  ]
  const run = script(
    `cd ${over}; : > new; ls; touch part/no 2>/dev/null || echo read-only; exec sleep 1000`,
    { user: 'nobody' },
    mounts,
  )
  await runtime.start(await prepared(runtime, run))
  const { output: inside } = await runtime.exec(
    run.key,
    ['sh', '-c', `id -u; until [ -e ${over}/new ]; do sleep 0.05; done; ls ${over}; pwd`],
    { timeoutMs: 5_000 },
  )
  assert.match(inside, /^65534\na\nnew\npart\n\/.*\/work\n$/)
  assert.equal(existsSync(join(over, 'of-the-host')) && !existsSync(join(over, 'new')), true)
  const following = { follow: true, tail: null, signal: AbortSignal.timeout(30_000) }
  for await (const { line } of runtime.logs(run.key, following)) if (line === 'read-only') break
  await runtime.stop(run.key, 5_000)
  const lines = await linesOf(runtime, run)
  assert.equal([lines.slice(0, 3), lines.at(-1)], [['a', 'new', 'part'], 'read-only'])
})

story('a start waits for a supervisor that is slow to begin', async ({ sandbox, host }) => {
  const abilities = hostAbilities(process.env.PATH)
  const slow = join(host, 'slow-unshare')
  writeFileSync(slow, `#!/bin/sh\nsleep 1.5\nexec ${abilities.find('unshare')} "$@"\n`, { mode: 0o755 })
  const runtime = createProcessRuntime({
    owner,
    directory: sandbox.directory,
    environment: { PATH: process.env.PATH },
    clock: systemClock(),
    log: silentLog,
    abilities: { ...abilities, find: name => (name === 'unshare' ? slow : abilities.find(name)) },
  })
  await runtime.start(await prepared(runtime, script('exec sleep 1000', {}, [volume('slow', 'data')])))
  const [listed] = await runtime.list()
  await runtime.close()
  assert.is(listed?.state, 'running')
})

story('a subPath cannot escape its volume through a symlink', async ({ runtime, sandbox }) => {
  await runtime.volumes?.create('tricky')
  const folder = join(sandbox.directory, 'volumes', 'tricky')
  await output(runtime, script('ln -s /etc out; ln -s /nowhere/at-all gone', { workingDir: folder }))
  for (const subPath of ['out', 'out/new', 'gone', 'gone/x']) {
    const run = script('ls data', {}, [volume('tricky', 'data', { subPath })])
    const failure = await failureFrom(prepared(runtime, run).then(() => runtime.start(run)))
    assert.is(failure.code, 'E_COMMAND_INVALID', subPath)
  }
  assert.equal(existsSync('/etc/new'), false)
  assert.equal(existsSync('/nowhere'), false)
})

story('resource usage includes all descendants, even exited ones', async ({ runtime }) => {
  const busy = 'i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done'
  const run = script(`sh -c '${busy}'; sleep 1000 & echo done; wait`)
  await runtime.start(await prepared(runtime, run))
  const signal = new AbortController().signal
  for await (const { line } of runtime.logs(run.key, { follow: true, tail: null, signal })) {
    assert.is(line, 'done')
    break
  }
  const [use] = (await runtime.stats?.()) ?? []
  assert.equal(use?.key, run.key)
  assert.ok((use?.cpuMs ?? 0) >= 20, `${use?.cpuMs} ms`)
  assert.ok((use?.memoryBytes ?? 0) > 10_000, `${use?.memoryBytes} bytes`)
  assert.equal([use?.processes, use?.receivedBytes, use?.memoryLimitBytes], [3, null, null])
})

story('a stop sends the configured stop signal first', async ({ runtime }) => {
  const run = script('trap "echo asked; exit 7" INT; echo ready; while :; do sleep 0.05; done', {
    stopSignal: 'SIGINT',
  })
  await runtime.start(await prepared(runtime, run))
  const signal = new AbortController().signal
  // The trap is installed once the command prints "ready".
  for await (const { line } of runtime.logs(run.key, { follow: true, tail: null, signal }))
    if (line === 'ready') break
  await runtime.stop(run.key, 5_000)
  assert.equal(await linesOf(runtime, run), ['ready', 'asked'])
  assert.is((await runtime.list())[0]?.exitCode, 7)
})

story('unsupported and invalid fields are rejected by name before anything starts', async ({ runtime }) => {
  const sandbox = {
    hostname: 'other',
    dns: { servers: ['192.0.2.1'] },
    sysctls: { 'net.core.somaxconn': '1' },
  }
  const run = script(':', { security: { capAdd: ['NET_ADMIN'], readOnlyRootFilesystem: true } })
  const failure = await failureFrom(prepared(runtime, { ...run, pod: { ...run.pod, sandbox } }))
  assert.is(failure.code, 'E_COMMAND_INVALID')
  for (const field of ['security.capAdd', 'security.readOnlyRootFilesystem', 'hostname', 'dns', 'sysctls'])
    assert.ok(failure.message.includes(field), `${field} is named`)
  const cases: [Partial<ContainerSpec>, RunMount[], RegExp][] = [
    [{ user: 'no-such-user' }, [], /no-such-user/],
    [{ ulimits: { nofile: [9, 3] } }, [], /NOFILE/],
    [{ stopSignal: 'SIGNOTHING' }, [], /SIGNOTHING/],
    [{ workingDir: '/no/such/folder' }, [], /\/no\/such\/folder/],
    [{}, [volume('x', '/no/such/folder')], /mkdir -p \/no\/such\/folder/],
    [{}, [volume('x', '../up')], /leaves the working folder/],
    [{}, [volume('x', 'a'), volume('y', 'a/')], /same path/],
  ]
  for (const [over, mounts, reason] of cases) {
    const refusal = await failureFrom(prepared(runtime, script(':', over, mounts)))
    assert.match(`${refusal.message} ${refusal.why} ${refusal.hint}`, reason)
  }
})

story(
  'without root, another user, absolute mount paths and read-only mounts are rejected with the reason',
  async ({ sandbox }) => {
    const runtime = open(sandbox.directory, false)
    for (const [over, mounts] of [
      [{ user: 'nobody' }, []],
      [{}, [volume('x', '/srv')]],
      [{}, [volume('x', 'data', { readOnly: true })]],
    ] as const) {
      const { why } = await failureFrom(prepared(runtime, script(':', over, mounts)))
      assert.match(why ?? '', /only root may run them|mounting for them requires root/)
    }
    await runtime.close()
  },
)

story.run()
