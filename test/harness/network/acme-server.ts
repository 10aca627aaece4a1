/**
 * A local DNS server and ACME server (Pebble) for tests of web sites. Both reach only this machine. The test needs its
 * own mount namespace, because `/etc/resolv.conf` is replaced.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { responds } from '../../contract/runtime-ports.ts'
import { NETWORK_TOOLS, PEBBLE } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { attempt, must, until } from '../run-command.ts'
import { hasOwnNetwork } from '../runner/own-network.ts'

export type AcmeServer = {
  /** The arguments of the `tutti` command that makes a cluster order its certificates from this server. */
  readonly command: readonly string[]
  /** The URL of the ACME directory. */
  readonly directory: string
  /** The certificate file that ACME clients must trust. */
  readonly serverCertificate: string
  /** The root certificate file that clients of the sites must trust. */
  readonly root: string
  /** Makes the hostname resolve to these addresses. */
  lead(host: string, addresses: readonly string[]): Promise<void>
  stop(): void
}

export const startProgram = (args: readonly string[], settings: NodeJS.ProcessEnv = {}): ChildProcess =>
  spawn('setpriv', ['--pdeathsig', 'KILL', '--', ...args], {
    stdio: 'ignore',
    env: { ...process.env, ...settings },
  })

type PebbleOptions = {
  /** The address of Pebble and of the DNS server, which the caller starts. The whole test uses that DNS server. */
  readonly address: string
  /** Extra fields for Pebble's configuration file. */
  readonly config: object
  /** The percentage of valid nonces that Pebble rejects. */
  readonly badNoncePercent?: number
}

export type Pebble = Pick<AcmeServer, 'directory' | 'serverCertificate' | 'root' | 'stop'>

export const startPebble = async ({
  address,
  config,
  badNoncePercent = 0,
}: PebbleOptions): Promise<Pebble> => {
  needRoot()
  need(NETWORK_TOOLS)
  need(PEBBLE)
  if (!hasOwnNetwork()) throw new Error('this test replaces /etc/resolv.conf: run it with test/run.ts')
  const folder = mkdtempSync(join(tmpdir(), 'tutti-authority-'))
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  must('mount', ['--bind', file('resolv.conf', `nameserver ${address}\n`), '/etc/resolv.conf'])
  const { key, cert } = issue(generateCluster(Date.now()), {
    name: 'authority',
    hosts: [address],
    nowMs: Date.now(),
  })
  const serverCertificate = file('ca.crt', cert)
  const pebble = {
    listenAddress: `${address}:14000`,
    managementListenAddress: `${address}:15000`,
    certificate: serverCertificate,
    privateKey: file('key.pem', key),
    httpPort: 80,
    tlsPort: 443,
    ...config,
  }
  const program = startProgram(
    ['pebble', '-config', file('pebble.json', JSON.stringify({ pebble })), '-dnsserver', `${address}:53`],
    { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: String(badNoncePercent) },
  )
  const root = await until('the ACME server', 60_000, () => read(`https://${address}:15000/roots/0`))
  return {
    directory: `https://${address}:14000/dir`,
    serverCertificate,
    root: file('root.crt', root),
    stop() {
      program.kill()
      attempt('umount', ['/etc/resolv.conf'])
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

/** Issued certificates are valid for `validSeconds`. Both servers listen on `address`. */
export const startAcmeServer = async (validSeconds: number, address = '127.0.78.1'): Promise<AcmeServer> => {
  const pebble = await startPebble({ address, config: { certificateValidityPeriod: validSeconds } })
  const off = ['-http01', '', '-https01', '', '-tlsalpn01', '', '-defaultIPv4', '', '-defaultIPv6', '']
  const names = startProgram([
    'pebble-challtestsrv',
    '-dns01',
    `${address}:53`,
    '-management',
    `${address}:8055`,
    ...off,
  ])
  await until('the name server', 20_000, async () => (await responds(address, 8055)) || null)
  return {
    ...pebble,
    command: [
      ...['config', 'create', 'site-authority'],
      ...['--from-literal', `directory=${pebble.directory}`, '--from-file', pebble.serverCertificate],
    ],
    async lead(host, addresses) {
      const response = await fetch(`http://${address}:8055/add-a`, {
        method: 'POST',
        body: JSON.stringify({ host, addresses }),
      })
      if (!response.ok) throw new Error(`the name server refuses ${host}: ${await response.text()}`)
    },
    stop() {
      names.kill()
      pebble.stop()
    },
  }
}

/** Returns null if the server is not up yet. */
const read = (url: string): Promise<string | null> =>
  new Promise(resolve => {
    const outgoing = request(url, { rejectUnauthorized: false }, response => {
      let text = ''
      response.on('data', part => {
        text += part
      })
      response.on('end', () => resolve(text))
    })
    outgoing.on('error', () => resolve(null))
    outgoing.end()
  })
