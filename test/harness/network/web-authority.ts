/**
 * A small Internet for web sites: a name server, and an authority that gives certificates to whoever answers under a name. Both see only this
 * machine. The test must have a mount namespace of its own, because the machine's list of name servers is replaced in it.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { issue } from '../../../node/authority/authority.ts'
import { generateCluster } from '../../../node/generate-cluster.ts'
import { NETWORK_TOOLS, PEBBLE } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { attempt, must, until } from '../run-command.ts'
import { hasOwnNetwork } from '../runner/own-network.ts'

export type WebAuthority = {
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

/** Its certificates are valid for `validSeconds`. Both servers listen on `address`. */
export const startWebAuthority = async (
  validSeconds: number,
  address = '127.0.78.1',
): Promise<WebAuthority> => {
  needRoot()
  need(NETWORK_TOOLS)
  need(PEBBLE)
  if (!hasOwnNetwork()) throw new Error('this test replaces /etc/resolv.conf: run it with test/run.ts')
  const folder = mkdtempSync(join(tmpdir(), 'tutti-authority-'))
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const resolver = file('resolv.conf', `nameserver ${address}\n`)
  must('mount', ['--bind', resolver, '/etc/resolv.conf'])
  const { key, cert } = issue(generateCluster(Date.now()), {
    name: 'authority',
    hosts: [address],
    nowMs: Date.now(),
  })
  const ca = file('ca.crt', cert)
  const config = {
    pebble: {
      listenAddress: `${address}:14000`,
      managementListenAddress: `${address}:15000`,
      certificate: ca,
      privateKey: file('key.pem', key),
      httpPort: 80,
      tlsPort: 443,
      certificateValidityPeriod: validSeconds,
    },
  }
  const off = ['-http01', '', '-https01', '', '-tlsalpn01', '', '-defaultIPv4', '', '-defaultIPv6', '']
  const start = (args: readonly string[], settings: NodeJS.ProcessEnv = {}) =>
    spawn('setpriv', ['--pdeathsig', 'KILL', '--', ...args], {
      stdio: 'ignore',
      env: { ...process.env, ...settings },
    })
  const pebble = ['pebble', '-config', file('pebble.json', JSON.stringify(config))]
  const programs = [
    start(['pebble-challtestsrv', '-dns01', `${address}:53`, '-management', `${address}:8055`, ...off]),
    start([...pebble, '-dnsserver', `${address}:53`], {
      PEBBLE_VA_NOSLEEP: '1',
      PEBBLE_WFE_NONCEREJECT: '0',
    }),
  ]
  const root = file(
    'root.crt',
    await until('the authority', 20_000, () => read(`https://${address}:15000/roots/0`)),
  )
  return {
    command: [
      ...['config', 'create', 'site-authority'],
      ...['--from-literal', `directory=https://${address}:14000/dir`, '--from-file', ca],
    ],
    directory: `https://${address}:14000/dir`,
    serverCertificate: ca,
    root,
    async lead(host, addresses) {
      const answer = await fetch(`http://${address}:8055/add-a`, {
        method: 'POST',
        body: JSON.stringify({ host, addresses }),
      })
      if (!answer.ok) throw new Error(`the name server refuses ${host}: ${await answer.text()}`)
    },
    stop() {
      for (const program of programs) program.kill()
      attempt('umount', ['/etc/resolv.conf'])
      rmSync(folder, { recursive: true, force: true })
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
