/** Debug containers, which run tools next to a running container. Only runtimes with an engine support them. */
import * as assert from 'uvu/assert'
import type { SessionRequest } from '../../../node/runtime/session.ts'
import { withSandbox } from '../runtime-pods.ts'
import { eventually } from '../runtime-ports.ts'
import { COMMANDS, failureFrom, prepared, type RuntimeSuite } from '../runtime-suite.ts'
import { drain, UNUSED } from '../session-suite.ts'

export const debugStories = (story: RuntimeSuite): void => {
  story('a debug container sees the network, processes and files of its target', async context => {
    const { runtime, make, fixture } = context
    for (const run of [make(COMMANDS.sleep), withSandbox(make(COMMANDS.sleep))]) {
      await runtime.start(await prepared(runtime, run))
      const { signal } = new AbortController()
      const debug = (command: readonly string[], over: Partial<SessionRequest> = {}) => {
        const image = fixture.image ?? ''
        const request = {
          ...UNUSED,
          type: 'debug',
          image,
          command,
          env: { WORD: 'hello' },
          tty: false,
          ...over,
        }
        return runtime.open(run.key, request as SessionRequest, { signal })
      }
      const inside = await runtime.exec(run.key, ['hostname', '-i'], { timeoutMs: 5_000 })
      await runtime.exec(run.key, ['sh', '-c', 'echo from the pod > /tmp/file'], { timeoutMs: 5_000 })
      const script = 'hostname -i; cat /proc/1/root/tmp/file; ps; echo $WORD; cat; exit 3'
      const session = await debug(['sh', '-c', script])
      await session.write({ type: 'data', stream: 'stdin', bytes: Buffer.from('input') })
      await session.write({ type: 'end', stream: 'stdin' })
      const { stdout, frames } = await drain(session)
      assert.match(stdout, new RegExp(`^${inside.output}from the pod\n[^]*sleep[^]*hello\ninput$`))
      assert.equal(frames.at(-1), { type: 'exit', code: 3 })
      const left = await debug(['sleep', '2000'])
      left.close()
      assert.is((await failureFrom(debug(['no-such-tool']))).code, 'E_COMMAND_INVALID')
      const missing = { image: 'localhost:1/none' } as Partial<SessionRequest>
      assert.is((await failureFrom(debug(['sh'], missing))).code, 'E_IMAGE_MISSING')
      await eventually('the disconnected debug container to stop', async () => {
        const { stdout: processes } = await drain(await debug(['ps']))
        return !processes.includes('sleep 2000')
      })
      assert.is((await runtime.list()).filter(({ key }) => key.pod === run.key.pod).length, 1)
      await runtime.remove(run.key)
    }
  })
}
