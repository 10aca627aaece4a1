/** The session part of the contract of node/runtime/runtime.ts: exec, attach, copy, signals and terminals. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { Frame, Session, SessionRequest } from '../../node/runtime/session.ts'
import type { PodId } from '../../scheduler/index.ts'
import { packed, unpacked } from '../harness/tar.ts'
import {
  COMMANDS,
  failureFrom,
  prepared,
  type RuntimeContext,
  type RuntimeSuite,
  until,
} from './runtime-suite.ts'

export type SessionOutput = {
  readonly stdout: string
  readonly stderr: string
  readonly frames: readonly Frame[]
}

/** Placeholder for the pod fields of a request. A runtime ignores them and uses the container key. */
export const UNUSED = { pod: 'unused' as PodId, container: null } as const

type ControlRequest =
  | { readonly type: 'signal'; readonly signal: string }
  | { readonly type: 'pause' | 'unpause' }

export const execRequest = (
  command: readonly string[],
  changes: Partial<Extract<SessionRequest, { type: 'exec' }>> = {},
): SessionRequest => ({
  ...UNUSED,
  type: 'exec',
  command,
  env: {},
  tty: false,
  ...changes,
})

const attachRequest = (fromStart: boolean): SessionRequest => ({
  ...UNUSED,
  type: 'attach',
  fromStart,
})

/** Reads all frames until the session closes. */
export const drain = async (session: Session): Promise<SessionOutput> => {
  const frames: Frame[] = []
  const bytes = { stdin: [], stdout: [], stderr: [] } as Record<string, Uint8Array[]>
  for await (const frame of session.frames) {
    frames.push(frame)
    if (frame.type === 'data') bytes[frame.stream]?.push(frame.bytes)
  }
  const text = (name: string) => Buffer.concat(bytes[name] ?? []).toString('latin1')
  return { stdout: text('stdout'), stderr: text('stderr'), frames }
}

const data = (text: string): Frame => ({ type: 'data', stream: 'stdin', bytes: Buffer.from(text, 'latin1') })
const END: Frame = { type: 'end', stream: 'stdin' }

/** Starts a container, and returns a function that opens sessions in it. */
export const opener = async ({ runtime, make }: RuntimeContext, signal = new AbortController().signal) => {
  const run = await prepared(runtime, make(COMMANDS.sleep))
  await runtime.start(run)
  return (request: SessionRequest) => runtime.open(run.key, request, { signal })
}

export const addSessionTests = (contract: RuntimeSuite): void => {
  contract('cat echoes its input, and exits when stdin closes', async context => {
    const session = await (await opener(context))(execRequest(['cat']))
    const received = drain(session)
    const binary = String.fromCharCode(...Array(256).keys())
    await session.write(data(binary))
    await session.write(data('bye'))
    await session.write(END)
    const { stdout, frames } = await received
    assert.is(stdout, `${binary}bye`, 'every byte is echoed unchanged')
    assert.equal(frames.at(-1), { type: 'exit', code: 0 })
    assert.equal(
      frames.flatMap(frame => (frame.type === 'end' ? [frame.stream] : [])).sort(),
      ['stderr', 'stdout'],
      'both streams close before the session does',
    )
  })

  contract('attach delivers earlier output, live output and the exit code', async context => {
    const { runtime, make } = context
    const run = await prepared(runtime, make(COMMANDS.talkAndEnd))
    await runtime.start(run)
    const { signal } = new AbortController()
    const attach = (fromStart: boolean) => runtime.open(run.key, attachRequest(fromStart), { signal })
    for (const moment of ['while it runs', 'after it exited']) {
      const { stdout, frames } = await drain(await attach(true))
      assert.is(stdout, 'one\ntwo\n', moment)
      assert.equal(frames[0], { type: 'end', stream: 'stdin' }, 'the first frame closes stdin')
      assert.equal(frames.at(-1), { type: 'exit', code: 0 }, moment)
    }
    assert.is(
      (await failureFrom(attach(false))).code,
      'E_NOT_FOUND',
      'an exited container has no live output',
    )
  })

  contract('opening a session fails for a container that is not running', async ({ runtime, make }) => {
    const { signal } = new AbortController()
    const opening = runtime.open(make(COMMANDS.sleep).key, execRequest(['cat']), { signal })
    assert.is((await failureFrom(opening)).code, 'E_NOT_FOUND')
  })

  contract('a closed session reports no exit code', async context => {
    const controller = new AbortController()
    const open = await opener(context, controller.signal)
    const [byCall, bySignal] = [await open(execRequest(['cat'])), await open(execRequest(['cat']))]
    const received = Promise.all([drain(byCall), drain(bySignal)])
    byCall.close()
    byCall.close()
    controller.abort()
    for (const { frames } of await received)
      assert.not.ok(
        frames.some(({ type }) => type === 'exit'),
        'no exit code',
      )
    await byCall.write(data('to nobody'))
  })
}

/** Tests for runtimes that run real commands. */
export const addRealSessionTests = (contract: RuntimeSuite): void => {
  contract('exit codes arrive unchanged, after all output', async context => {
    const open = await opener(context)
    for (const [command, code, stdout] of [
      [['sh', '-c', 'echo out; echo err >&2'], 0, 'out\n'],
      [['sh', '-c', 'echo out; exit 3'], 3, 'out\n'],
      [['sh', '-c', 'kill -9 $$'], 137, ''],
    ] as const) {
      const received = await drain(await open(execRequest(command)))
      assert.is(received.stdout, stdout)
      assert.equal(received.frames.at(-1), { type: 'exit', code }, command.join(' '))
    }
    const missing = await drain(await open(execRequest(['no-such-command'])))
    assert.match(missing.stdout + missing.stderr, /no-such-command.* not found/)
    const code = missing.frames.at(-1)
    assert.ok(
      code?.type === 'exit' && (code.code === 126 || code.code === 127),
      'a missing command exits with 126 or 127, as in shells and Docker',
    )
  })

  contract(
    'a command continues after its client disconnects: stdin closes, and output is discarded',
    async context => {
      const open = await opener(context)
      const talk = 'i=0; while [ $i -lt 3000 ]; do echo "a line of thirty characters ..."; i=$((i + 1)); done'
      const silent = await open(execRequest(['sh', '-c', `cat; ${talk}; echo went on > silent`]))
      const read = await open(execRequest(['sh', '-c', `echo ready; cat; ${talk}; echo went on > read`]))
      for await (const _ of read.frames) break
      silent.close()
      for (const file of ['silent', 'read']) {
        const wait = `until [ -s ${file} ]; do sleep 0.1; done; cat ${file}`
        assert.is((await drain(await open(execRequest(['sh', '-c', wait])))).stdout, 'went on\n')
      }
    },
  )

  contract(
    'a command gets the container’s environment, and the variables and directory of the request',
    async context => {
      const open = await opener(context)
      const request = execRequest(['sh', '-c', 'echo "$TUTTI_NODE $GREETING"; pwd'], {
        env: { GREETING: 'a "b" $c' },
        workingDir: '/tmp',
      })
      assert.is((await drain(await open(request))).stdout, 'ash a "b" $c\n/tmp\n')
    },
  )

  contract('files are copied into a container and out of it', async context => {
    const open = await opener(context)
    const copy = (type: 'archive' | 'extract', path: string) => open({ ...UNUSED, type, path })
    const into = async (path: string, archive: Uint8Array): Promise<SessionOutput> => {
      const session = await copy('extract', path)
      const received = drain(session)
      await session.write({ type: 'data', stream: 'stdin', bytes: archive })
      await session.write(END)
      return received
    }
    const text = String.fromCharCode(...Array(256).keys())
    const archive = await packed([
      { name: 'box', type: 'directory' },
      { name: 'box/binary', text },
      { name: 'box/link', type: 'symlink', linkname: 'binary' },
    ])
    assert.equal((await into('/', archive)).frames, [{ type: 'exit', code: 0 }])
    const { stdout, frames } = await drain(await copy('archive', '/box'))
    assert.equal(frames.at(-1), { type: 'exit', code: 0 })
    assert.equal(await unpacked(Buffer.from(stdout, 'latin1')), {
      box: { type: 'directory', text: '', link: null },
      'box/binary': { type: 'file', text, link: null },
      'box/link': { type: 'symlink', text: '', link: 'binary' },
    })
    assert.is((await failureFrom(copy('archive', '/nowhere'))).code, 'E_NOT_FOUND')
    assert.is((await failureFrom(into('/nowhere', archive))).code, 'E_NOT_FOUND')
  })

  contract('megabytes pass through a command, and a slow reader applies backpressure', async context => {
    const open = await opener(context)
    const session = await open(execRequest(['cat']))
    const chunk = new Uint8Array(50_000).fill(7)
    let writtenBytes = 0
    const writing = (async () => {
      for (; writtenBytes < 10 * MEGABYTE; writtenBytes += chunk.length)
        await session.write({ type: 'data', stream: 'stdin', bytes: chunk })
      await session.write(END)
    })()
    await new Promise(done => setTimeout(done, 500))
    assert.ok(writtenBytes < 5 * MEGABYTE, `${writtenBytes} bytes were accepted without a reader`)
    let bytes = 0
    let last: Frame | null = null
    for await (const frame of session.frames) {
      if (frame.type === 'data') bytes += frame.bytes.byteLength
      last = frame
    }
    await writing
    assert.is(bytes, 10 * MEGABYTE)
    assert.equal(last, { type: 'exit', code: 0 })
  })

  contract('a copy cannot follow a symlink in the container to host files', async context => {
    const { runtime, make } = context
    const outside = mkdtempSync(join(tmpdir(), 'tutti-outside-'))
    try {
      writeFileSync(join(outside, 'secret'), 'secret')
      const run = await prepared(runtime, make(COMMANDS.sleep))
      await runtime.start(run)
      const script = `ln -s ${outside} way; ln -s ../../../../../../../..${outside} relative`
      await runtime.exec(run.key, ['sh', '-c', script], { timeoutMs: 5_000 })
      const { signal } = new AbortController()
      const archive = await packed([{ name: 'new', text: 'evil' }])
      for (const path of ['way', 'relative']) {
        const reading = runtime.open(
          run.key,
          { ...UNUSED, type: 'archive', path: `/${path}/secret` },
          { signal },
        )
        await failureFrom(reading.then(drain))
        const writing = runtime.open(run.key, { ...UNUSED, type: 'extract', path: `/${path}/` }, { signal })
        await failureFrom(
          writing.then(async session => {
            const received = drain(session)
            await session.write({ type: 'data', stream: 'stdin', bytes: archive })
            await session.write(END)
            await received
          }),
        )
      }
      assert.equal(readdirSync(outside), ['secret'])
    } finally {
      rmSync(outside, { recursive: true })
    }
  })

  contract('a signal reaches the command, and a pause freezes all its child processes', async context => {
    const { runtime, make, events } = context
    const script = `trap 'echo hup' HUP; (n=0; while :; do n=$((n + 1)); echo tick $n; sleep 0.05; done) & while :; do sleep 0.05; done`
    const run = await prepared(runtime, make(['sh', '-c', script]))
    await runtime.start(run)
    const { signal } = new AbortController()
    const control = async (request: ControlRequest) =>
      (await drain(await runtime.open(run.key, { ...UNUSED, ...request }, { signal }))).frames
    const output = await runtime.open(run.key, attachRequest(true), { signal })
    let text = ''
    const reading = (async () => {
      for await (const frame of output.frames)
        if (frame.type === 'data') text += Buffer.from(frame.bytes).toString()
    })()
    const isPaused = async () => (await runtime.list()).find(({ key }) => key.pod === run.key.pod)?.isPaused
    await until('the first output', () => text.includes('tick'))
    assert.equal(await control({ type: 'signal', signal: 'HUP' }), [{ type: 'exit', code: 0 }])
    await until('the output of the signal handler', () => text.includes('hup'))
    assert.is((await failureFrom(control({ type: 'signal', signal: 'NONE' }))).code, 'E_INVALID')
    assert.is(
      (await failureFrom(control({ type: 'unpause' }))).code,
      'E_CONFLICT',
      'the container is not paused',
    )

    await control({ type: 'pause' })
    await until('the pause event', () => events.some(event => event.type === 'paused' && event.isPaused))
    assert.is(await isPaused(), true, 'the container is listed as paused')
    assert.is(
      (await failureFrom(control({ type: 'pause' }))).code,
      'E_CONFLICT',
      'the container is already paused',
    )
    await new Promise(done => setTimeout(done, 200))
    const [last] = await Array.fromAsync(runtime.logs(run.key, { follow: false, tail: 1, signal }))
    await until('the output from before the pause', () => text.includes(`${last?.line}\n`))
    const before = text
    await new Promise(done => setTimeout(done, 300))
    assert.is(text, before, 'a paused container produces no output')
    await control({ type: 'unpause' })
    await until('more output', () => text.length > before.length)
    assert.is(await isPaused(), undefined)

    await control({ type: 'pause' })
    const end = await runtime.stop(run.key, 5_000)
    assert.is(end?.exitCode, 143, 'a paused container still stops gracefully')
    await reading
  })

  contract('a terminal is resized, forwards Ctrl-C, and returns the shell’s exit code', async context => {
    const open = await opener(context)
    const session = await open(execRequest(['sh'], { tty: true }))
    const { shows, exitCode } = screenOf(session)
    const type = (text: string) => session.write(data(text))
    await session.write({ type: 'resize', columns: 132, rows: 43 })
    await type('stty size; tty\r')
    await shows('43 132')
    await shows('/dev/pts/')
    await session.write({ type: 'resize', columns: 90, rows: 20 })
    await type('stty size; sh -c "echo $((40 + 1)); exec sleep 1000"\r')
    await shows('20 90')
    await shows('41')
    await type('\x03')
    await type('echo $((6 * 7))\r')
    await shows('42')
    await type('exit 3\r')
    assert.is(await exitCode, 3)
  })

  contract('closing stdin makes a command in a terminal exit', async context => {
    const open = await opener(context)
    const session = await open(execRequest(['cat'], { tty: true }))
    const { shows, exitCode } = screenOf(session)
    await session.write(data('line\r'))
    await shows('line\r\nline\r\n')
    await session.write(END)
    assert.is(await exitCode, 0)
  })
}

const MEGABYTE = 1_000_000

/** Collects the output of a terminal session, so that a test can wait for a string. */
const screenOf = (session: Session) => {
  let text = ''
  const exitCode = (async () => {
    for await (const frame of session.frames) {
      if (frame.type === 'data') text += Buffer.from(frame.bytes).toString()
      if (frame.type === 'exit') return frame.code
    }
    return null
  })()
  return {
    exitCode,
    /** Waits for the string, then consumes and returns the output up to and including it. */
    shows: async (expected: string): Promise<string> => {
      await until(`"${expected}" on the screen`, () => text.includes(expected))
      const end = text.indexOf(expected) + expected.length
      const seen = text.slice(0, end)
      text = text.slice(end)
      return seen
    },
  }
}
