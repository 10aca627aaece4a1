/** Compares a node's HTTP reverse proxy with nginx, in requests per CPU-second of the proxy. */
import { type ChildProcess, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { NGINX } from '../../harness/prerequisites/peers.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import { medianOf } from '../failover.ts'
import { type Report, rowOf } from '../row.ts'

export const SITE = 'site.example.com'
const PART = fileURLToPath(new URL('part.ts', import.meta.url))
const ROUNDS = 3
/** HTTP ports; HTTPS uses the next port. All are below the ephemeral port range. */
export const PORTS = { nginx: 12_080, sites: 12_090, busy: 12_100 } as const
const CLIENTS = 64
const REQUEST = `GET /page?x=1 HTTP/1.1\r\nhost: ${SITE}\r\nuser-agent: bench\r\naccept: text/html\r\ncookie: session=0123456789abcdef\r\n\r\n`
const TICK_MS = 10

type Proxy = { readonly http: number; readonly https: number; readonly pids: readonly number[] }

export const benchSites = async (server: number, seconds: number, report: Report): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-bench-'))
  const { key, cert } = issue(generateCluster(Date.now()), {
    name: 'bench',
    hosts: [SITE],
    nowMs: Date.now(),
  })
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const files = { key: write('tls.key', key), cert: write('tls.crt', cert) }
  const parts = ['sites', 'busy'].map(part => fork(PART, [part, String(server), files.key, files.cert]))
  const messages = Promise.all(parts.map(part => once(part, 'message')))
  const nginx = await startNginx(PORTS.nginx, server, { ...files, folder })
  try {
    const [own, busy] = (await messages).map(([[http, https]], at): Proxy => {
      const { pid = 0 } = parts[at]!
      return { http, https, pids: [pid, ...listDescendants(pid)] }
    }) as [Proxy, Proxy]
    for (const scheme of ['http', 'https'] as const) {
      const figures: { own: number[]; busy: number[]; theirs: number[] } = { own: [], busy: [], theirs: [] }
      for (let round = 0; round <= ROUNDS; round++) {
        const mine = await measureRate(own, scheme, seconds)
        const busier = await measureRate(busy, scheme, seconds)
        const theirs = await measureRate(nginx, scheme, seconds)
        // The first round is a warm-up for V8's compiler.
        if (round === 0) continue
        figures.own.push(mine)
        figures.busy.push(busier)
        figures.theirs.push(theirs)
      }
      const name = `site, ${scheme}, requests/CPU s`
      report.rows(rowOf(name, CLIENTS, medianOf(figures.own), medianOf(figures.theirs)))
      report.rows(rowOf(`${name}, HAProxy`, CLIENTS, medianOf(figures.busy), medianOf(figures.theirs)))
    }
  } finally {
    for (const part of parts) part.disconnect()
    nginx.process.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

const startNginx = async (
  port: number,
  server: number,
  { key, cert, folder }: { readonly key: string; readonly cert: string; readonly folder: string },
): Promise<Proxy & { readonly process: ChildProcess }> => {
  need(NGINX)
  const config = `
worker_processes 1; daemon off; pid ${folder}/nginx.pid; error_log /dev/null;
events { worker_connections 4096; }
http {
  access_log off; keepalive_requests 1000000; client_body_temp_path ${folder}; proxy_temp_path ${folder};
  fastcgi_temp_path ${folder}; uwsgi_temp_path ${folder}; scgi_temp_path ${folder};
  upstream pods { server 127.0.0.1:${server}; keepalive 256; keepalive_requests 1000000; }
  server {
    listen 127.0.0.1:${port}; listen 127.0.0.1:${port + 1} ssl;
    ssl_certificate ${cert}; ssl_certificate_key ${key};
    location / {
      proxy_pass http://pods; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
      proxy_set_header X-Forwarded-Host $http_host; proxy_set_header X-Real-IP $remote_addr;
    }
  }
}`
  writeFileSync(join(folder, 'nginx.conf'), config)
  const started = spawn('nginx', ['-c', join(folder, 'nginx.conf')], { stdio: 'ignore' })
  const pids = await until('nginx', 10_000, () => {
    const workers = listDescendants(started.pid ?? 0)
    return workers.length > 0 ? workers : null
  })
  return { http: port, https: port + 1, pids, process: started }
}

const statOf = (pid: number | string): readonly string[] => {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  } catch {
    return []
  }
}

/** Returns the PIDs of all descendants of a process. */
const listDescendants = (pid: number): readonly number[] => {
  const own = readdirSync('/proc').filter(one => /^\d+$/.test(one) && parentOf(one) === pid)
  return own.map(Number).flatMap(one => [one, ...listDescendants(one)])
}

const parentOf = (pid: string): number => Number(statOf(pid)[1])

const cpuMsOf = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + (Number(statOf(pid)[11]) + Number(statOf(pid)[12])) * TICK_MS, 0)

const measureRate = async (proxy: Proxy, scheme: 'http' | 'https', seconds: number): Promise<number> => {
  const before = cpuMsOf(proxy.pids)
  const count = await sendRequests(proxy[scheme], scheme, seconds * 1_000)
  return (count / (cpuMsOf(proxy.pids) - before)) * 1_000
}

/**
 * Closed-loop load: each client sends its next request when it gets the previous response. Returns the number of
 * responses.
 */
const sendRequests = async (port: number, scheme: 'http' | 'https', forMs: number): Promise<number> => {
  const untilMs = performance.now() + forMs
  let count = 0
  const client = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket: Socket =
        scheme === 'http'
          ? connect({ port, host: '127.0.0.1', noDelay: true })
          : connectTls({ port, host: '127.0.0.1', servername: SITE, rejectUnauthorized: false })
      socket.on(scheme === 'http' ? 'connect' : 'secureConnect', () => socket.write(REQUEST))
      socket.on('data', response => {
        if (!response.subarray(-5).equals(HELLO)) return reject(new Error(`unexpected response: ${response}`))
        count++
        if (performance.now() < untilMs) socket.write(REQUEST)
        else socket.destroy()
      })
      socket.on('error', reject)
      socket.on('close', () => resolve())
    })
  await Promise.all(Array.from({ length: CLIENTS }, client))
  return count
}
const HELLO = Buffer.from('hello')
