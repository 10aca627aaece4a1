/** Captures and activates the volume of a real container, in any runtime. */
import * as assert from 'uvu/assert'
import type { ContainerRun, Runtime, RuntimeEvent } from '../../../node/runtime/runtime.ts'
import { failureFrom, prepared } from '../runtime-suite.ts'
import { cleanUp, isStopped, never, openFiles, sh } from './world.ts'

/** `path` is where the container mounts the volume. */
export const checkCaptureAndActivation = async (
  runtime: Runtime,
  made: ContainerRun,
  path: string,
): Promise<void> => {
  const { directories } = runtime.volumes ?? {}
  if (directories?.users === undefined) throw new Error('the runtime has directories')
  const { users } = directories
  const name = 'shop/captured'
  const run: ContainerRun = { ...made, mounts: [{ path, source: { type: 'volume', name } }] }
  const exec = async (script: string) =>
    (await runtime.exec(run.key, ['sh', '-c', script], { timeoutMs: 60_000 })).output
  const events: RuntimeEvent[] = []
  const unsubscribe = runtime.subscribe(event => events.push(event))
  const stopped = new Set<number>()
  const list: typeof users.list = async volumes =>
    (await users.list(volumes)).map(user => ({
      ...user,
      async listPids() {
        const pids = await user.listPids()
        for (const pid of pids.filter(isStopped)) stopped.add(pid)
        return pids
      },
    }))
  const files = openFiles({ directories: { ...directories, users: { ...users, list } } })
  try {
    await runtime.start(await prepared(runtime, run))
    await exec(`echo old > ${path}/file`)
    const capture = await files.capture([name], { pause: true, signal: never })
    assert.is(sh(capture.pathOf(name), 'cat file'), 'old\n')
    assert.ok(stopped.size > 0 && ![...stopped].some(isStopped), 'the processes have stopped and continued')
    assert.not.ok(
      events.some(({ type }) => type === 'paused'),
      'no client sees a pause',
    )

    sh(await files.side(name, 'copy'), 'echo new > file')
    const activate = () => files.activate(name, 'copy', { label: 'aside' })
    assert.is((await failureFrom(activate())).code, 'E_CONFLICT', 'a mounted volume is not replaced')
    await runtime.stop(run.key, 0)
    await activate()
    await runtime.start(await prepared(runtime, run))
    assert.is((await exec(`cat ${path}/file`)).trim(), 'new')
    await runtime.remove(run.key)
    await runtime.volumes?.remove(name)
    const aside = (await files.sides()).find(side => side.name === name && side.label === 'aside')
    assert.is(sh(aside?.path ?? '/', 'cat file'), 'old\n', 'a side outlives its volume')
  } finally {
    unsubscribe()
    await runtime.remove(run.key)
    await runtime.closePod(run.key)
    await cleanUp()
  }
}
