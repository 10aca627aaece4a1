import { inspect } from 'node:util'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../../node/diagnostics/errors.ts'
import {
  connectEngine,
  EngineRefusal,
  failureOfRefusal,
  unavailable,
} from '../../../../node/runtime/engine/client.ts'

const codeOf = (status: number, message: string): [string, string] => {
  const failure = failureOfRefusal(new EngineRefusal(status, message), 'start web.1') as Failure
  return [failure.code, failure.message]
}

// The messages are those of real engines: Docker 20.10, 24 and 28, and Podman 4.
test('a missing command is recognized in the errors of runc and crun', () => {
  const wrappings = [
    'OCI runtime create failed: container_linux.go:380: starting container process caused: exec: "nosuch": executable file not found in $PATH: unknown',
    'failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "nosuch": executable file not found in $PATH: unknown',
    'crun: executable file `nosuch` not found in $PATH: No such file or directory: OCI runtime attempted to invoke a command that was not found',
  ]
  for (const message of wrappings) assert.is(codeOf(400, message)[0], 'E_COMMAND_INVALID')
  assert.is(codeOf(400, wrappings[0] ?? '')[1], 'The command nosuch is not in the image.')
})

test('a file that is not executable is reported as such', () => {
  const message =
    'OCI runtime create failed: runc create failed: exec: "/etc/passwd": permission denied: unknown'
  assert.equal(codeOf(400, message), [
    'E_COMMAND_INVALID',
    'The command /etc/passwd is not an executable file of the image.',
  ])
})

test('a port in use is recognized, whether a container or another process holds it', () => {
  const wrappings = [
    'driver failed programming external connectivity on endpoint x (y): Bind for 127.0.0.1:80 failed: port is already allocated',
    'driver failed programming external connectivity on endpoint x: Error starting userland proxy: listen tcp4 127.0.0.1:80: bind: address already in use',
    'failed to set up container networking: failed to bind host port for 127.0.0.1:80:172.17.0.2:80/tcp: address already in use',
  ]
  for (const message of wrappings) {
    assert.is(codeOf(500, message)[0], 'E_PORT_IN_USE')
    const failure = failureOfRefusal(new EngineRefusal(500, message), 'start web.1') as Failure
    assert.equal(failure.facts, { port: 80 })
  }
})

test("other errors keep the engine's message", () => {
  const failure = failureOfRefusal(
    new EngineRefusal(500, 'no space left on device'),
    'start web.1',
  ) as Failure
  assert.is(failure.code, 'E_INTERNAL')
  assert.is(failure.message, 'The container engine failed to start web.1.')
  assert.is(failure.why, 'no space left on device')
})

// The library inspects the HTTP agent on each call, including all its sockets.
test('a call does not cost more when many connections are open', async () => {
  const engine = await connectEngine('/nowhere/engine.sock')
  const { agent } = engine.docker.modem as unknown as { readonly agent: object }
  assert.is(inspect(agent, { showHidden: true, depth: null }), 'Agent')
  engine.close()
})

test('the error for an unavailable engine has its socket and a hint', () => {
  const gone = unavailable('/run/x.sock', 'connect ECONNREFUSED /run/x.sock')
  assert.is(gone.code, 'E_RUNTIME_UNAVAILABLE')
  assert.match(gone.message, /\/run\/x\.sock/)
  assert.match(gone.hint ?? '', /systemctl start docker/)
  assert.match(unavailable('/run/x.sock', 'connect EACCES /run/x.sock').hint ?? '', /group/)
})

test.run()
