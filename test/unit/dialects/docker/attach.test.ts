/** `docker attach` to containers in each state, with and without logs, stdin, a TTY and detach keys. */
import { connect } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseDetachKeys, untilDetached } from '../../../../node/dialects/docker/protocol/hijack.ts'
import type { SessionRequest } from '../../../../node/runtime/session.ts'
import { scriptedSession } from '../../../../node/runtime/sessions/scripted-session.ts'
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { AT_MS, spec } from '../../../harness/api/world.ts'

test.after(closeAll)

const OUTPUT = 'stream=1&stdout=1&stderr=1'

/** Strips the stream multiplexing headers. TTY output has none. */
const withoutFrames = (output: Buffer): string => {
  if (output.length === 0 || output[0]! > 2) return String(output)
  const end = 8 + output.readUInt32BE(4)
  return String(output.subarray(8, end)) + withoutFrames(output.subarray(end))
}

/**
 * Starts a container that has printed `early`, prints `late`, and then records its input until the client disconnects.
 */
const attachable = async (container: Partial<ContainerSpec> = {}) => {
  const requests: SessionRequest[] = []
  const written: string[] = []
  const { world, local } = await startApiCluster(['ash'], {
    openSession: async (request, { signal }) => {
      requests.push(request)
      return scriptedSession(async function* (input) {
        yield { type: 'data', stream: 'stdout', bytes: Buffer.from('late\n') }
        for await (const frame of input) {
          written.push(frame.type === 'data' ? String(Buffer.from(frame.bytes)) : frame.type)
          if (frame.type === 'end') break
        }
        yield { type: 'exit', code: 0 }
      }, signal)
    },
  })
  const made = spec('web')
  const [main] = made.pod.containers
  world.apply({ ...made, pod: { ...made.pod, containers: [{ ...main!, ...container }] } })
  world.settle()
  const [pod] = world.log.state.pods.values()
  const line = { container: 'main', atMs: AT_MS }
  world.lines.set(pod!.id, [
    { ...line, stream: 'stdout', line: 'early' },
    { ...line, stream: 'stderr', line: 'oops' },
  ])
  const attach = (query: string, input: string | null = null): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = connect({ path: 'socketPath' in local ? local.socketPath : '', allowHalfOpen: true })
      const head = `POST /containers/web.1/attach?${query} HTTP/1.1\r\nhost: x\r\nconnection: Upgrade\r\nupgrade: tcp\r\n\r\n`
      const chunks: Buffer[] = []
      socket.on('data', chunk => chunks.push(chunk))
      socket.once('error', reject)
      socket.once('end', () => {
        socket.destroy()
        const reply = Buffer.concat(chunks)
        resolve(withoutFrames(reply.subarray(reply.indexOf('\r\n\r\n') + 4)))
      })
      socket.write(head)
      if (input !== null) socket.end(input)
    })
  return {
    attach,
    requests,
    written,
    end: () => world.report({ id: pod!.id, state: 'failed' }),
    world,
    pod: pod!,
  }
}

test('without `stream`, a client gets the earlier output if it requests logs, and the connection closes', async () => {
  const { attach, requests, end } = await attachable()
  for (const moment of ['while it runs', 'after it exits']) {
    assert.is(await attach('logs=1&stdout=1&stderr=1'), 'early\noops\n', moment)
    assert.is(await attach('logs=1&stderr=1'), 'oops\n', moment)
    assert.is(await attach('stdout=1&stderr=1'), '', moment)
    end()
  }
  assert.equal(requests, [], 'no session is opened')
})

test('EOF on stdin detaches the client from a container whose stdin stays open', async () => {
  const { attach, written } = await attachable({ stdin: 'open' })
  assert.is(await attach(`${OUTPUT}&stdin=1`, 'some'), 'late\n')
  assert.equal(written, ['some'], 'the container gets no EOF')
})

test('EOF on stdin is forwarded to a container with StdinOnce', async () => {
  const { attach, written } = await attachable({ stdin: 'once' })
  assert.is(await attach(`${OUTPUT}&stdin=1`, 'all'), 'late\n')
  assert.equal(written, ['all', 'end'])
})

test('detach keys detach from a TTY, and are not forwarded to it', async () => {
  const { attach, written } = await attachable({ stdin: 'open', tty: true })
  assert.is(await attach(`${OUTPUT}&stdin=1`, 'ls\x10\x11more'), 'late\n')
  assert.is(await attach(`${OUTPUT}&stdin=1&detachKeys=ctrl-a,d`, 'ps\x10\x11\x01dmore'), 'late\n')
  assert.equal(written, ['ls', 'ps\x10\x11'])
  assert.match(await attach(`${OUTPUT}&detachKeys=ctrl-%C3%A4`), 'Invalid detach keys (ctrl-ä) provided')
})

test('attaching to a paused container is rejected', async () => {
  const { attach, world, pod } = await attachable()
  const main = { name: 'main', image: 'nginx', runtimeId: 'a1', exitCode: null }
  world.report({ id: pod.id, containers: [{ ...main, state: 'running', isPaused: true }] })
  assert.match(await attach(OUTPUT), 'container web.1 is paused, unpause the container before attach')
})

test('detach keys are detected across chunks, and other input is forwarded', async () => {
  const passed = async (...chunks: readonly string[]): Promise<string> => {
    const parts: string[] = []
    const input = (async function* () {
      for (const chunk of chunks) yield Buffer.from(chunk)
    })()
    for await (const part of untilDetached(input, parseDetachKeys())) parts.push(String(Buffer.from(part)))
    return parts.join('')
  }
  assert.is(await passed('a\x10', '\x11b'), 'a')
  assert.is(await passed('a\x10', 'b', '\x11'), 'a\x10b\x11')
  assert.equal([...parseDetachKeys('ctrl-@,ctrl-[,DEL,x')], [0, 0x1b, 0x7f, 0x78])
  for (const wrong of ['ctrl-', 'ctrl-A', 'ab', 'a,'])
    assert.throws(() => parseDetachKeys(wrong), 'Invalid detach keys', wrong)
})

test.run()
