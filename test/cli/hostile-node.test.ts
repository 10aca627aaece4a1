/** A malicious node puts control characters into every response. None of them may reach the terminal. */
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createToken } from '../../node/membership/token.ts'
import { FakeApi } from '../harness/api/fake-api.ts'
import { tutti } from '../harness/fake-terminal.ts'

const EVIL = '\u001b]0;owned\u0007\r\u202e'
/** Fields that the CLI branches on. They stay intact, because a node gains nothing by changing them. */
const DECISIVE = /^(apiVersion|code|state|health|kind|type|changed)$|At$/

const test = suite<{ api: FakeApi }>('hostile node')

test.before.each(async context => {
  context.api = await FakeApi.start()
  context.api.alter = (key, value) =>
    typeof value === 'string' && !DECISIVE.test(key) ? `${value}${EVIL}` : value
})
test.after.each(async context => {
  await context.api.stop()
})

const checkHarmless = (text: string, what: string): void => {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these must not come out
  assert.not.match(text, /[\u001b\u0007\r\u202e]/, what)
}

test('every command escapes control characters in responses', async ({ api }) => {
  const lines = ['status', 'nodes -o wide', 'ps -o wide', 'jobs', 'members', 'raft', 'actors', 'doctor']
  const more = ['events', 'logs web', 'explain web.2', 'token ls', 'token create', 'version', 'scale web=3']
  let shown = 0
  for (const line of [...lines, ...more, 'stop web', 'restart web', 'run --name web nginx', 'drain ash -d']) {
    const { out, err } = await tutti(api.socket, [...line.split(' '), '--timeout', '2s'])
    assert.not.match(err, /E_INTERNAL/, line)
    shown += Number(/\\x1b/.test(out + err))
    checkHarmless(out + err, line)
  }
  assert.ok(shown >= 12, `only ${shown} commands printed the escaped text`)
})

test('login escapes control characters in responses', async ({ api }) => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-login-'))
  const server = createServer(socket => socket.pipe(connect(api.socket)).pipe(socket))
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  try {
    const { port } = server.address() as AddressInfo
    const { text } = createToken(Buffer.alloc(32).toString('base64'))
    const { code, err } = await tutti(api.socket, ['login', `http://127.0.0.1:${port}`], {
      environment: { TUTTI_TOKEN: text, HOME: directory, XDG_CONFIG_HOME: directory },
    })
    assert.is(code, 0, err)
    assert.match(err, /as operator\\x1b/)
    checkHarmless(err, 'login')
  } finally {
    server.close()
    rmSync(directory, { recursive: true })
  }
})

test.run()
