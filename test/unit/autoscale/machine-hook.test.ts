import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callHook } from '../../../node/autoscale/machine-hook.ts'
import type { HookCall } from '../../../scheduler/index.ts'

const CALL: HookCall = { id: 'm1', action: 'add', count: 2, reason: 'web.3 waits' }

const test = suite('cluster autoscaler hook')
let folder = ''
let server: Server
let url = ''
let status = 200
let body = ''

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-hook-'))
  server = createServer(async (request, response) => {
    body = ''
    for await (const chunk of request) body += String(chunk)
    response.writeHead(status, { location: '/elsewhere' }).end('a secret')
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  url = `http://127.0.0.1:${(server.address() as { readonly port: number }).port}/secret`
})

test.after(() => {
  server.close()
  server.closeAllConnections()
  rmSync(folder, { recursive: true })
})

const writeScript = (lines: string): string => {
  const path = join(folder, 'machines')
  writeFileSync(path, `#!/bin/sh\n${lines}\n`)
  chmodSync(path, 0o700)
  return path
}

const callForError = (hook: Parameters<typeof callHook>[0]): Promise<string> =>
  callHook(hook, CALL).then(
    () => 'none',
    (thrown: Error) => thrown.message,
  )

test('a webhook receives the call as JSON, and an error status or a redirect fails the call', async () => {
  await callHook({ type: 'webhook', url }, CALL)
  assert.equal(JSON.parse(body), CALL)
  status = 500
  assert.is(await callForError({ type: 'webhook', url }), 'the webhook responded with status 500')
  status = 302
  assert.match(await callForError({ type: 'webhook', url }), /did not respond/, 'redirects are not followed')
})

test("a hook command receives the call on stdin, and does not inherit the daemon's environment variables", async () => {
  process.env.TUTTI_TOKEN_OF_TEST = 'secret'
  const out = join(folder, 'out')
  await callHook({ type: 'command', program: writeScript(`cat > ${out}; env >> ${out}`) }, CALL)
  delete process.env.TUTTI_TOKEN_OF_TEST
  const [first = '', ...variables] = readFileSync(out, 'utf8').split('\n')
  assert.equal(JSON.parse(first), CALL)
  assert.not.ok(variables.some(line => line.includes('secret')))
})

test('a hook command fails the call by exiting non-zero without reading stdin, or by failing to start', async () => {
  assert.match(await callForError({ type: 'command', program: writeScript('exit 3') }), /exit code 3/)
  assert.match(
    await callForError({ type: 'command', program: join(folder, 'none') }),
    /failed to start: ENOENT/,
  )
})

test('a hook command that fails to start leaks no timer', async () => {
  const countTimers = (): number => process.getActiveResourcesInfo().filter(kind => kind === 'Timeout').length
  const before = countTimers()
  await callForError({ type: 'command', program: join(folder, 'none') })
  assert.ok(countTimers() <= before, 'no timer keeps the process alive')
})

test.run()
