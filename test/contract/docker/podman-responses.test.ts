/**
 * Podman 5's responses where they differ from Docker's. They follow `pkg/api/handlers/compat` in Podman's source, for
 * rootless containers, whose network (pasta) has no address that Podman can report.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import { failureFrom, makeRun } from '../runtime-suite.ts'

type Created = {
  readonly Labels: object
  readonly Cmd: readonly string[]
  readonly HostConfig: { readonly Init: boolean }
}
type Scene = {
  directory: string
  server: Server
  runtime: Runtime
  hasInit: boolean
  isNameTaken: boolean
  containers: Created[]
}

const OWNER = { cluster: 'c', node: 'n' }
const PORT = { name: 'http', owner: 'main', container: 80, host: 20_001, protocol: 'tcp' } as const
const INFO = {
  CpuCfsQuota: true,
  MemoryLimit: true,
  PidsLimit: true,
  SecurityOptions: ['name=seccomp,profile=default', 'name=rootless'],
}
/** The stat header of a world-executable regular file, with the mode as Go encodes it. */
const PROGRAM = Buffer.from(JSON.stringify({ name: 'httpd', size: 1, mode: 0o755 })).toString('base64')

type Reply = readonly [status: number, body?: unknown, headers?: Readonly<Record<string, string>>]

const refusal = (cause: string, message: string): Reply => [500, { cause, message, response: 500 }]

const create = (context: Scene, request: Created): Reply => {
  if (context.isNameTaken)
    return refusal(
      'that name is already in use',
      'container create: creating container storage: that name is already in use',
    )
  if (request.HostConfig.Init && !context.hasInit)
    return refusal(
      'no such file or directory',
      'container create: container-init binary not found on the host: stat /usr/libexec/podman/catatonit: no such file or directory',
    )
  context.containers.push(request)
  return [201, { Id: 'id1', Warnings: [] }]
}

const replyTo = (context: Scene, route: string, body: string): Reply => {
  const [container] = context.containers
  if (route === 'GET /_ping') return [200, 'OK', { 'api-version': '1.41', 'libpod-api-version': '5.4.2' }]
  if (route === 'GET /v1.41/info') return [200, INFO]
  if (route === 'POST /v1.41/containers/create') return create(context, JSON.parse(body))
  if (route === 'POST /v1.41/containers/id1/start') return [204]
  if (route === 'HEAD /v1.41/containers/id1/archive')
    return [200, undefined, { 'x-docker-container-path-stat': PROGRAM }]
  if (container === undefined) return route.endsWith('/containers/json') ? [200, []] : [404, {}]
  const { Labels, Cmd } = container
  if (route === 'GET /v1.41/containers/id1/json')
    return [
      200,
      {
        Id: 'id1',
        Path: '/run/podman-init',
        Args: ['--', ...Cmd],
        Image: 'sha256:1',
        Config: { Cmd, Entrypoint: null, Env: ['PATH=/bin'], WorkingDir: '/', Labels },
      },
    ]
  const Ports = [{ IP: '127.0.0.1', PrivatePort: 80, PublicPort: PORT.host, Type: 'tcp' }]
  const NetworkSettings = { Networks: null }
  return [200, [{ Id: 'id1', State: 'running', Labels, Ports, NetworkSettings, Created: 1 }]]
}

const story = suite<Scene>('responses of Podman 5')

story.before.each(async context => {
  Object.assign(context, { hasInit: true, isNameTaken: false, containers: [] })
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-podman5-'))
  const socket = join(context.directory, 'podman.sock')
  context.server = createServer(async (request, response) => {
    let requestBody = ''
    for await (const chunk of request) requestBody += chunk
    const { pathname } = new URL(request.url ?? '/', 'http://podman')
    const [status, body, headers] = replyTo(context, `${request.method} ${pathname}`, requestBody)
    response.writeHead(status, headers)
    response.end(body === undefined ? '' : typeof body === 'string' ? body : JSON.stringify(body))
  })
  await new Promise<void>(resolve => context.server.listen(socket, resolve))
  context.runtime = await createDockerRuntime({ owner: OWNER, socket, clock: systemClock() })
})

story.after.each(async ({ directory, server, runtime }) => {
  await runtime.close()
  server.closeAllConnections()
  server.close()
  rmSync(directory, { recursive: true, force: true })
})

const run = () => makeRun(OWNER, 'web', ['httpd', '-f'], {}, [PORT])

story(
  'the init of Podman is not mistaken for the command, and probes use the published port',
  async context => {
    const started = await context.runtime.start(run())
    assert.is(started.state, 'running')
    assert.equal(started.probe, { address: '127.0.0.1', ports: { http: PORT.host }, isProxied: true })
  },
)

story('containers run without an init if the host has none', async context => {
  context.hasInit = false
  assert.is((await context.runtime.start(run())).state, 'running')
  assert.is(context.containers[0]?.HostConfig.Init, false)
})

story('a name conflict is reported as E_NAME_IN_USE', async context => {
  context.isNameTaken = true
  assert.is((await failureFrom(context.runtime.start(run()))).code, 'E_NAME_IN_USE')
})

story.run()
