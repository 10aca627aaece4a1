/**
 * `docker exec`: the client creates an exec instance, starts it over a hijacked connection, and finally inspects it for
 * the exit code.
 */

import { forPeer } from '../../../api/operations/images/engines.ts'
import { SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { empty, json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler, Method, Route, RouteResult } from '../../../api/requests/route.ts'
import { conflict, notFound } from '../../../diagnostics/errors.ts'
import { findContainer } from '../model/find.ts'
import { stateOf } from '../model/state.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { streamTypeFor } from '../protocol/hijack.ts'
import { countOf } from '../protocol/parameters.ts'
import { createExecTable, type ExecEntry, runExec } from './exec-table.ts'

type ExecHandler = (entry: ExecEntry, request: ApiRequest) => RouteResult | Promise<RouteResult>

export const execRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, node, peers, randomId } = deps
  const table = createExecTable(node.id, randomId)

  /** Handles the request on the node that holds the exec instance, forwarding it if necessary. */
  const onOwner =
    (here: ExecHandler): Handler =>
    (request, { id = '' }) => {
      const entry = table.get(id)
      if (entry !== null && isOwn(entry.exec.workload, request.caller)) return here(entry, request)
      const owner = table.findOwner(id, gateway.state())
      if (owner === null || owner.id === node.id) throw notFound(`No such exec instance: ${id}`)
      return peers.forward(owner, forPeer(request))
    }

  const start: ExecHandler = async (entry, request) => {
    const { readStart } = await import('./read-exec.ts')
    const { isDetached, streams, size } = readStart(await request.body(), entry.exec.streams)
    const { exec, run } = entry
    if (run.isRunning || run.exitCode !== null) throw conflict(`exec command ${exec.id} has already run`)
    run.isRunning = true
    run.size ??= size
    if (isDetached) {
      // A detached command keeps running after the client disconnects.
      void runExec(deps, entry, { caller: request.caller, signal: new AbortController().signal }, null)
      return empty(200)
    }
    return {
      status: 101,
      headers: { 'content-type': streamTypeFor(request, streams.tty) },
      connect: connection => runExec(deps, entry, request, { connection, streams }),
    }
  }

  const route = (method: Method, path: string, handler: Handler): Route => ({
    method,
    path,
    access: SESSION_ACCESS.exec,
    handler,
  })
  return [
    route('POST', '/containers/:name/exec', async (request, { name = '' }) => {
      const container = findContainer(gateway.state(), name, request.caller)
      const state = stateOf(container)
      if (state === 'paused') throw conflict(`Container ${name} is paused, unpause the container before exec`)
      if (state !== 'running') throw conflict(`Container ${container.id} is not running`)
      // Loaded lazily: zod uses about 4 MB, and most nodes never need it.
      const { readExec } = await import('./read-exec.ts')
      const { request: command, streams } = readExec(await request.body(), container)
      return json({ Id: table.create(container, command, streams).id }, 201)
    }),
    route('POST', '/exec/:id/start', onOwner(start)),
    route(
      'POST',
      '/exec/:id/resize',
      onOwner(async ({ run }, request) => {
        const [columns, rows] = [countOf(request, 'w') ?? 0, countOf(request, 'h') ?? 0]
        run.size = { columns, rows }
        await run.session?.write({ type: 'resize', columns, rows })
        return empty(200)
      }),
    ),
    route(
      'GET',
      '/exec/:id/json',
      onOwner(entry => json(viewOf(entry))),
    ),
  ]
}

const viewOf = ({ exec, run }: ExecEntry): object => {
  const { id, containerId, streams, request } = exec
  const [entrypoint = '', ...args] = request.command
  return {
    ID: id,
    ContainerID: containerId,
    Running: run.isRunning,
    ExitCode: run.exitCode,
    ProcessConfig: {
      tty: streams.tty,
      entrypoint,
      arguments: args,
      privileged: false,
      ...(request.user === undefined ? {} : { user: request.user }),
    },
    OpenStdin: streams.stdin,
    OpenStdout: streams.stdout,
    OpenStderr: streams.stderr,
    CanRemove: false,
    DetachKeys: '',
    Pid: 0,
  }
}
