/** Runs the real fleetctl against a node, and records its requests. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { run } from '../../harness/run-command.ts'
import { COMMANDS, UNITS } from './commands.ts'

export type RecordedResponse = { readonly status: number; readonly states: string }
export type RecordedRequest = {
  readonly method: string
  readonly path: string
  readonly body: string
  /** The response. If the same GET was repeated, only the last response is recorded. */
  readonly answer: RecordedResponse
}

/** Sends one request to the node's Unix socket. */
export const send = async (
  socket: string,
  { method, path, body }: Omit<RecordedRequest, 'answer'>,
): Promise<{ readonly answer: RecordedResponse; readonly body: string; readonly type: string }> => {
  const headers = body === '' ? {} : { 'content-type': 'application/json' }
  const { promise, resolve, reject } = Promise.withResolvers<Awaited<ReturnType<typeof send>>>()
  const call = request({ socketPath: socket, method, path, headers }, async response => {
    const content = await text(response)
    const one = path.includes('/units/') && content.startsWith('{') ? JSON.parse(content) : {}
    const states = `${one.desiredState ?? ''} ${one.currentState ?? ''}`.trim()
    const type = response.headers['content-type'] ?? ''
    resolve({ answer: { status: response.statusCode ?? 0, states }, body: content, type })
  })
  call.on('error', reject).end(body)
  return promise
}

/** Runs all commands and checks their output. Returns the recorded requests of each command. */
export const runClient = async (
  program: string,
  { socket, directory }: { readonly socket: string; readonly directory: string },
): Promise<Readonly<Record<string, readonly RecordedRequest[]>>> => {
  const folder = join(directory, 'units')
  mkdirSync(folder)
  for (const [name, unit] of Object.entries(UNITS)) writeFileSync(join(folder, name), unit)
  let recorded: RecordedRequest[] = []
  const proxy = createServer(async (incoming, response) => {
    const sent = { method: incoming.method ?? '', path: incoming.url ?? '', body: await text(incoming) }
    const { answer, body, type } = await send(socket, sent)
    const last = recorded.at(-1)
    if (last?.method === 'GET' && last.path === sent.path && sent.method === 'GET') recorded.pop()
    recorded.push({ ...sent, answer })
    response.writeHead(answer.status, { 'content-type': type }).end(body)
  })
  await new Promise<void>(done => proxy.listen(0, '127.0.0.1', done))
  const { port } = proxy.address() as { readonly port: number }
  const records: Record<string, readonly RecordedRequest[]> = {}
  for (const [at, [command, output]] of COMMANDS.entries()) {
    recorded = []
    const args = ['--driver=API', `--endpoint=http://127.0.0.1:${port}`, ...command.split(' ')]
    const done = await run('sh', ['-c', `cd ${folder} && exec "$0" "$@"`, program, ...args], {
      timeoutMs: 30_000,
    })
    assert.is(done.code, 0, `fleetctl ${command}: ${done.stderr}`)
    assert.match(done.stdout, output, `fleetctl ${command}`)
    records[`${at + 1} ${command}`] = recorded
  }
  proxy.close()
  return records
}
