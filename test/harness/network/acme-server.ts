/**
 * A small Internet for web sites: a name server, and an authority that gives certificates to whoever answers under a name. Both see only this
 * machine. The test must have a mount namespace of its own, because the machine's list of name servers is replaced in it.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { answers } from '../../contract/runtime-ports.ts'
import { NETWORK_TOOLS, PEBBLE } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { attempt, must, until } from '../run-command.ts'
import { hasOwnNetwork } from '../runner/own-network.ts'

export type AcmeServer = {
  /** Makes a cluster order its certificates here. */
  readonly command: readonly string[]
  /** The URL of the ACME directory. */
  readonly directory: string
  /** A file: what ACME clients trust. */
  readonly serverCertificate: string
  /** A file: what visitors of the sites trust. */
  readonly root: string
  /** All names lead to these addresses from now on. */
  lead(host: string, addresses: readonly string[]): Promise<void>
  stop(): void
}

export const startProgram = (args: readonly string[], settings: NodeJS.ProcessEnv = {}): ChildProcess =>
  spawn('setpriv', ['--pdeathsig', 'KILL', '--', ...args], {
    stdio: 'ignore',
    env: { ...process.env, ...settings },
  })

type PebbleOptions = {
  /** Of Pebble, and of the name server, which the caller starts. The whole test resolves names there. */
  readonly address: string
  /** Further fields of its configuration file. */
  readonly config: object
  /** The share of valid nonces that it rejects. */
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

/** Its certificates are valid for `validSeconds`. Both servers listen on `address`. */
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
  await until('the name server', 20_000, async () => (await answers(address, 8055)) || null)
  return {
    ...pebble,
    command: [
      ...['config', 'create', 'site-authority'],
      ...['--from-literal', `directory=${pebble.directory}`, '--from-file', pebble.serverCertificate],
    ],
    async lead(host, addresses) {
      const answer = await fetch(`http://${address}:8055/add-a`, {
        method: 'POST',
        body: JSON.stringify({ host, addresses }),
      })
      if (!answer.ok) throw new Error(`the name server refuses ${host}: ${await answer.text()}`)
    },
    stop() {
      names.kill()
      pebble.stop()
    },
  }
}

/** Null: nobody answers yet. */
const read = (url: string): Promise<string | null> =>
  new Promise(resolve => {
    const asked = request(url, { rejectUnauthorized: false }, answer => {
      let text = ''
      answer.on('data', part => {
        text += part
      })
      answer.on('end', () => resolve(text))
    })
    asked.on('error', () => resolve(null))
    asked.end()
  })
