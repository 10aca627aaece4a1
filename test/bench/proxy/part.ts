/**
 * A child process of the proxy benchmark. `server` serves requests, `proxy PORT` forwards TCP to that port, and `sites`
 * and `busy` run the HTTP reverse proxy. Each sends its listening ports to the parent.
 */
import { readFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { createSecureContext } from 'node:tls'
import { responds } from '../../contract/runtime-ports.ts'
import { endpoint, startProxy, viewOf, waitForListener } from '../../harness/network/proxy-world.ts'
import { site } from '../../harness/network/site-world.ts'
import { until } from '../../harness/run-command.ts'
import { LARGE_BYTES, LARGE_REQUEST, RESPONSE } from './load.ts'
import { PORTS, SITE } from './sites.ts'

const CHUNK = Buffer.alloc(256 * 1024)

const sendLarge = (socket: Socket): void => {
  let leftBytes = LARGE_BYTES
  const go = (): void => {
    while (leftBytes > 0) {
      leftBytes -= CHUNK.length
      if (!socket.write(CHUNK)) return void socket.once('drain', go)
    }
    socket.end()
  }
  go()
}

const serve = (): void => {
  const server = createServer({ noDelay: true }, socket => {
    socket.on('error', () => undefined)
    socket.on('data', request => {
      if (request[0] === LARGE_REQUEST.charCodeAt(0)) sendLarge(socket)
      else socket.write(RESPONSE)
    })
  })
  server.listen({ port: 0, host: '127.0.0.1', backlog: 4_096 }, () =>
    process.send?.((server.address() as { port: number }).port),
  )
}

const forward = async (target: number): Promise<void> => {
  const proxy = startProxy()
  const nodePort = target + 1
  proxy.update(viewOf([{ nodePort, endpoints: [endpoint('one', target)] }], { address: '127.0.0.1' }))
  await waitForListener(proxy, nodePort)
  process.send?.(nodePort)
}

const serveSites = async (
  target: number,
  { key, cert, isBusy }: { readonly key: string; readonly cert: string; readonly isBusy: boolean },
): Promise<void> => {
  const context = createSecureContext({ key: readFileSync(key), cert: readFileSync(cert) })
  const http = isBusy ? PORTS.busy : PORTS.sites
  const ports = { http, https: http + 1 }
  const certificates = () => ({
    has: () => false,
    contextFor: async () => context,
    textFor: async () => `${readFileSync(cert)}\n${readFileSync(key)}`,
    answerTo: async () => null,
  })
  const proxy = startProxy({ sites: { ports, isBusy, certificates } })
  proxy.update({
    ...viewOf([{ endpoints: [endpoint('one', target)] }], { address: '127.0.0.1' }),
    sites: [site(SITE, 'web', { https: 'optional' })],
  })
  await until('the site', 10_000, async () => (await responds('127.0.0.1', ports.http)) || null)
  process.send?.([ports.http, ports.https])
}

// Any message from the parent requests the CPU time used so far.
process.on('message', () => {
  const { user, system } = process.cpuUsage()
  process.send?.(user + system)
})
process.on('disconnect', () => process.exit())
const [, , part, target = '', key = '', cert = ''] = process.argv
if (part === 'proxy') await forward(Number(target))
else if (part === 'sites' || part === 'busy')
  await serveSites(Number(target), { key, cert, isBusy: part === 'busy' })
else serve()
