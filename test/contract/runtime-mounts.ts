/** Runtime contract for container engines: volumes, files, environment variables and privileges. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { POD_ADDRESS } from '../../node/runtime/pod-address.ts'
import type { RunMount } from '../../node/runtime/pod-sandbox.ts'
import type { ContainerRun, Runtime } from '../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../scheduler/index.ts'
import { type DockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { packed, unpacked } from '../harness/tar.ts'
import { outputIn, siblingRun, withSandbox } from './runtime-pods.ts'
import { COMMANDS, failureFrom, prepared, type RuntimeSuite } from './runtime-suite.ts'
import { drain, execRequest } from './session-suite.ts'

const files = (...entries: readonly (readonly [name: string, text: string, mode: number])[]) => ({
  type: 'files' as const,
  files: entries.map(([name, text, mode]) => ({ name, bytes: Buffer.from(text), mode })),
})

const startRun = async (runtime: Runtime, run: ContainerRun): Promise<ContainerRun> => {
  await runtime.start(await prepared(runtime, run))
  return run
}

const removePods = async (runtime: Runtime, ...runs: readonly ContainerRun[]): Promise<void> => {
  for (const { key } of runs) await runtime.remove(key)
  for (const { key } of runs) await runtime.closePod?.(key)
}

export const addMountTests = (contract: RuntimeSuite, engine: () => DockerEngine): void => {
  const inspect = (id: string) => JSON.parse(engine().docker('inspect', id))[0]

  contract('a new volume is populated from the image, and outlives the pod', async ({ runtime, make }) => {
    const mounts: RunMount[] = [{ path: '/bin', source: { type: 'volume', name: 'shop/programs' } }]
    const first = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep), mounts }))
    assert.is(await outputIn(runtime, first, 'echo mine > /bin/own; ls /bin/sh'), '/bin/sh')
    await removePods(runtime, first)
    const source = { type: 'volume', name: 'shop/programs' } as const
    const second = withSandbox({
      ...make(COMMANDS.sleep),
      mounts: [{ path: '/data', readOnly: true, source }],
    })
    await startRun(runtime, second)
    assert.match(
      await outputIn(runtime, second, 'cat /data/own; echo x > /data/own'),
      /^(?=.*mine).*read-only/is,
    )
    const store = runtime.volumes
    const conflict = await failureFrom(store?.remove('shop/programs') ?? Promise.resolve())
    assert.is(conflict.code, 'E_CONFLICT')
    await runtime.stop(second.key, 100)
    await store?.remove('shop/programs')
    assert.equal(await store?.list(), [], 'an exited container does not block removal')
    await removePods(runtime, second)
  })

  contract(
    'volumes are exported and imported as tar, and a corrupt archive changes nothing',
    async ({ runtime }) => {
      const store = runtime.volumes
      assert.ok(store !== undefined)
      if (store === undefined) return
      const textOf = async (): Promise<string | undefined> => {
        const archive = Buffer.concat(await Array.fromAsync(store.read('data')))
        const entries = Object.entries(await unpacked(archive))
        return entries.find(([name]) => /(^|\/)a$/.test(name))?.[1].text
      }
      const sent = async function* (archive: Uint8Array) {
        yield archive
      }
      assert.is((await failureFrom(Array.fromAsync(store.read('data')))).code, 'E_NOT_FOUND')
      await store.create('data')
      await store.create('data')
      for (const text of ['one', 'two']) {
        await store.write('data', sent(await packed([{ name: 'a', text }])))
        assert.is(await textOf(), text)
      }
      await failureFrom(store.write('data', sent(Buffer.alloc(2_000, 'no tar'))))
      assert.is(await textOf(), 'two')
      const [volume] = await store.list()
      assert.equal([volume?.name, volume?.bytes], ['data', 3])
      await store.remove('data')
      await store.remove('data')
      assert.equal(await store.list(), [])
    },
  )

  contract('containers of a pod share empty directories on disk and in memory', async ({ runtime, make }) => {
    const mounts: RunMount[] = [
      { path: '/disk', source: { type: 'empty', name: 'disk' } },
      { path: '/memory', source: { type: 'empty', name: 'memory', memoryBytes: 1_048_576 } },
    ]
    const writes = 'echo disk > /disk/a; echo memory > /memory/a'
    const init = withSandbox({ ...make(['sh', '-c', writes], { user: '1234' }), mounts })
    const main = { ...siblingRun(init, 'app', { command: COMMANDS.sleep, user: '4321' }), mounts }
    await startRun(runtime, init)
    while ((await runtime.list()).some(({ key, state }) => key.pod === init.key.pod && state === 'running'))
      await new Promise(resolve => setTimeout(resolve, 20))
    await startRun(runtime, main)
    assert.is(await outputIn(runtime, main, 'cat /disk/a /memory/a'), 'disk\nmemory')
    assert.match(await outputIn(runtime, main, 'df -k /memory'), /\s1024\s/)
    await removePods(runtime, init, main)
    assert.is(engine().docker('volume', 'ls', '-q', '--filter', `label=tutti.pod=${init.key.pod}`).trim(), '')
  })

  contract('an in-memory directory gets its mount options', async ({ runtime, make }) => {
    const source = {
      type: 'empty',
      name: 'private',
      memoryBytes: 0,
      options: ['noexec', 'mode=700', 'uid=55'],
    } as const
    const run = await startRun(
      runtime,
      withSandbox({ ...make(COMMANDS.sleep), mounts: [{ path: '/private', source }] }),
    )
    const script =
      'stat -c "%a %u" /private; cp /bin/busybox /private/true; /private/true 2>/dev/null || echo denied'
    assert.is(await outputIn(runtime, run, script), '700 55\ndenied')
    await removePods(runtime, run)
  })

  contract(
    "runAsNonRoot needs a numeric user other than root, and a group alone keeps the image's user",
    async ({ runtime, make }) => {
      const imageAs = (user: string): string => {
        const id = engine().docker('create', TEST_IMAGE, 'true')
        engine().docker('commit', '--change', `USER ${user}`, id, `as-${user}:1`)
        engine().docker('rm', id)
        return `as-${user}:1`
      }
      const security = { runAsNonRoot: true } as const
      for (const spec of [{}, { user: '0' }, { user: ':55' }, { image: imageAs('nobody') }]) {
        const run = withSandbox(make(COMMANDS.sleep, { ...spec, security }))
        assert.match((await failureFrom(startRun(runtime, run))).message, 'has runAsNonRoot')
        await removePods(runtime, run)
      }
      const run = await startRun(
        runtime,
        withSandbox(make(COMMANDS.sleep, { image: imageAs('1234'), user: ':55', security })),
      )
      assert.is(await outputIn(runtime, run, 'echo $(id -u):$(id -g)'), '1234:55')
      await removePods(runtime, run)
    },
  )

  contract(
    'an empty directory is writable by all users, whatever the image has at that path',
    async context => {
      const { runtime, make } = context
      const mounts: RunMount[] = [{ path: '/tmp', source: { type: 'empty', name: 'scratch' } }]
      const run = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep, { user: '1234' }), mounts }))
      assert.is(await outputIn(runtime, run, 'echo mine > /tmp/a; cat /tmp/a'), 'mine')
      await removePods(runtime, run)
    },
  )

  contract(
    'a new volume gets the supplementary group of its container, and an owned volume is left alone',
    async context => {
      const { runtime, make } = context
      const mounts: RunMount[] = [{ path: '/data', source: { type: 'volume', name: 'shared' } }]
      const user = { user: '1234', groups: ['55'] }
      const script = 'echo mine > /data/a; stat -c "%u %g %a" /data /data/a'
      const first = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep, user), mounts }))
      assert.is(await outputIn(runtime, first, script), '0 55 2775\n1234 55 644')
      const root = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep), mounts }))
      await outputIn(runtime, root, 'chown 7:7 /data; chmod 700 /data')
      const second = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep, user), mounts }))
      assert.is(await outputIn(runtime, root, 'stat -c "%u %g %a" /data'), '7 7 700')
      await removePods(runtime, first, root, second)
      await runtime.volumes?.remove('shared')
    },
  )

  contract('a missing volume subPath is created, unless the engine is too old to mount it', async context => {
    const { runtime, make } = context
    const source = { type: 'volume', name: 'parts' } as const
    const mounts: RunMount[] = [{ path: '/data', source, subPath: 'a/b' }]
    const run = withSandbox({ ...make(COMMANDS.sleep, { user: '1234' }), mounts })
    const version = engine().docker('version', '--format', '{{.Server.APIVersion}}')
    if (Number(version.split('.')[1]) < 45) {
      const failure = await failureFrom(startRun(runtime, run))
      assert.match(failure.why ?? '', /Docker 26/)
      await removePods(runtime, run)
      return
    }
    await startRun(runtime, run)
    assert.is(await outputIn(runtime, run, 'echo mine > /data/c; cat /data/c'), 'mine')
    const whole = withSandbox({ ...make(COMMANDS.sleep), mounts: [{ path: '/all', source }] })
    await startRun(runtime, whole)
    assert.is(await outputIn(runtime, whole, 'cat /all/a/b/c'), 'mine')
    await removePods(runtime, run, whole)
    await runtime.volumes?.remove('parts')
  })

  contract('in-memory files belong to the container user, and are removed with the pod', async context => {
    const { runtime, make } = context
    const source = files(['key', 'secret', 0o400], ['conf/app', 'public', 0o444])
    const mounts: RunMount[] = [
      { path: '/etc/app', source },
      { path: '/etc/one', source, subPath: 'conf/app' },
    ]
    const run = await startRun(runtime, withSandbox({ ...make(COMMANDS.sleep, { user: '1234:55' }), mounts }))
    const script =
      'stat -c "%u %g %a" /etc/app/key; cat /etc/app/key /etc/app/conf/app /etc/one; echo > /etc/one'
    assert.match(await outputIn(runtime, run, script), /^1234 55 400\nsecretpublicpublic.*read-only/is)
    const [shown] = (await runtime.list()).filter(({ key }) => key.pod === run.key.pod)
    const [{ Source: folder }] = inspect(shown?.runtimeId ?? '').Mounts
    assert.match(folder, /^\/dev\/shm\//)
    await removePods(runtime, run)
    assert.throws(() => readFileSync(join(folder, 'key')), /ENOENT/)
  })

  contract('host paths are mounted, and missing ones are created only on request', async context => {
    const { runtime, make } = context
    const directory = mkdtempSync(join(tmpdir(), 'tutti-host-'))
    try {
      writeFileSync(join(directory, 'a'), 'of the host')
      const path = join(directory, 'new', 'file')
      const run = withSandbox({
        ...make(COMMANDS.sleep),
        mounts: [
          { path: '/host', source: { type: 'host', path: directory } },
          { path: '/file', source: { type: 'host', path, create: 'file' } },
        ],
      })
      await startRun(runtime, run)
      assert.is(await outputIn(runtime, run, 'cat /host/a; echo made > /file'), 'of the host')
      assert.is(readFileSync(path, 'utf8'), 'made\n')
      const missing = { type: 'host', path: join(directory, 'none') } as const
      const other = withSandbox({ ...make(COMMANDS.sleep), mounts: [{ path: '/host', source: missing }] })
      const failure = await failureFrom(runtime.start(other))
      assert.equal([failure.code, failure.facts.path], ['E_COMMAND_INVALID', missing.path])
      await removePods(runtime, run, other)
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  })

  contract(
    'secret variables reach the container and its exec commands, but not docker inspect or ps',
    async context => {
      const { runtime, make } = context
      const print = ['sh', '-c', 'echo "$PASSWORD $GREETING" > /dev/shm/seen; exec sleep 1000']
      const secretEnv = { PASSWORD: 'hunter2 = "x"' }
      const run = withSandbox({ ...make(print, { env: { GREETING: 'hello' }, user: '1234' }), secretEnv })
      const { runtimeId } = await runtime.start(await prepared(runtime, run))
      const seen = 'while ! [ -s /dev/shm/seen ]; do sleep 0.1; done; cat /dev/shm/seen'
      assert.is(await outputIn(runtime, run, seen), 'hunter2 = "x" hello')
      assert.is(await outputIn(runtime, run, 'echo "$PASSWORD $GREETING"'), 'hunter2 = "x" hello')
      const signal = AbortSignal.timeout(10_000)
      const runExec = async (env: Readonly<Record<string, string>>) => {
        const request = execRequest(['sh', '-c', 'echo "$PASSWORD $GREETING"'], { env, user: '4321' })
        return (await drain(await runtime.open(run.key, request, { signal }))).stdout
      }
      assert.is(await runExec({}), 'hunter2 = "x" hello\n')
      assert.is(await runExec({ GREETING: 'hi' }), 'hunter2 = "x" hi\n', 'the variables of an exec are added')
      assert.is(
        await runExec({ PASSWORD: 'other' }),
        'other hello\n',
        'the variables of an exec take precedence',
      )
      assert.not.match(JSON.stringify(inspect(runtimeId)), /hunter2/)
      assert.not.match(await outputIn(runtime, run, 'ps'), /hunter2/)
      const missing = withSandbox({ ...make(COMMANDS.missing), secretEnv })
      assert.is((await failureFrom(runtime.start(missing))).code, 'E_COMMAND_INVALID')
      await removePods(runtime, run, missing)
    },
  )

  contract(
    'the pod address is substituted in environment variables and commands',
    async ({ runtime, make }) => {
      const print = ['sh', '-c', `echo ${POD_ADDRESS} > /tmp/address; exec sleep 1000`]
      const run = await startRun(
        runtime,
        withSandbox(make(print, { env: { URL: `http://${POD_ADDRESS}:80` } })),
      )
      const own = await outputIn(runtime, run, 'until [ -s /tmp/address ]; do sleep 0.1; done; hostname -i')
      assert.is(await outputIn(runtime, run, 'cat /tmp/address; echo "$URL"'), `${own}\nhttp://${own}:80`)
      await removePods(runtime, run)
    },
  )

  contract(
    'a container gets the privileges, limits and terminal that it requests',
    async ({ runtime, make }) => {
      const requested: Partial<ContainerSpec> = {
        entrypoint: ['sh', '-c'],
        workingDir: '/tmp',
        user: '1000:1000',
        groups: ['3000'],
        ulimits: { nofile: [100, 200] },
        security: { readOnlyRootFilesystem: true, capDrop: ['ALL'] },
        tty: true,
        stdin: 'open',
        limits: { memoryBytes: 64 * 1_048_576 },
        dockerOptions: { ShmSize: 1_048_576 },
      }
      const report =
        'pwd; id -u; id -G; ulimit -n; tty; grep -E "NoNewPrivs|CapBnd" /proc/self/status; sleep 1000'
      const run = await startRun(runtime, withSandbox(make([report], requested)))
      const lines: string[] = []
      const abort = new AbortController()
      for await (const { line } of runtime.logs(run.key, {
        follow: true,
        tail: null,
        signal: abort.signal,
      })) {
        lines.push(line)
        if (line.startsWith('NoNewPrivs')) abort.abort()
      }
      const expected = ['/tmp', '1000', '1000 3000', '100', '/dev/pts/0', 'CapBnd:\t0000000000000000']
      assert.equal(lines, [...expected, 'NoNewPrivs:\t1'])
      assert.match(await outputIn(runtime, run, 'echo > /x; df -k /dev/shm'), /read-only[\s\S]*\s1024\s/i)
      const plain = await startRun(runtime, withSandbox(make(COMMANDS.sleep)))
      // By default a container has neither NET_RAW (13) nor MKNOD (27).
      const capabilities = await outputIn(runtime, plain, 'grep CapBnd /proc/self/status')
      assert.is(Number.parseInt(capabilities.split('\t')[1] ?? '', 16) & ((1 << 13) | (1 << 27)), 0)
      const stats = await runtime.stats?.()
      const [own] = stats?.filter(({ key }) => key.pod === run.key.pod) ?? []
      assert.ok((own?.memoryBytes ?? 0) > 0, 'memory')
      assert.is(own?.memoryLimitBytes, 64 * 1_048_576)
      assert.ok((own?.processes ?? 0) >= 2 && (own?.cpuMs ?? 0) > 0 && own?.sentBytes !== null)
      const brief = (await runtime.stats?.({ isBrief: true }))?.find(({ key }) => key.pod === run.key.pod)
      assert.ok((brief?.memoryBytes ?? 0) > 0 && (brief?.cpuMs ?? 0) >= (own?.cpuMs ?? 0), 'brief stats')
      await removePods(runtime, run, plain)
    },
  )
}
