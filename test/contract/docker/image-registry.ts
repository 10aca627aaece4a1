/** An image registry with basic authentication on a loopback address. It exits with this process. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { REGISTRY } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import { freePort } from '../runtime-ports.ts'

export const REGISTRY_USER = { name: 'ann', password: 'sesame' } as const
/** The bcrypt hash of the password. The registry accepts no other algorithm. */
const HASH = '$2y$05$abcdefghijklmnopqrstuuKcS.CYWVYVaLiiCKrrc0A5s3mGesJ9O'
const START_DEADLINE_MS = 20_000

export type ImageRegistry = {
  /** `127.0.0.1:PORT`. Engines use plain HTTP for loopback registries. */
  readonly host: string
  stop(): Promise<void>
}

export const startImageRegistry = async (directory: string): Promise<ImageRegistry> => {
  need(REGISTRY)
  const host = `127.0.0.1:${await freePort()}`
  const config = {
    version: '0.1',
    log: { level: 'error' },
    storage: { filesystem: { rootdirectory: join(directory, 'images') } },
    http: { addr: host },
    auth: { htpasswd: { realm: 'test', path: join(directory, 'users') } },
  }
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'users'), `${REGISTRY_USER.name}:${HASH}\n`)
  // JSON is valid YAML.
  writeFileSync(join(directory, 'config.yml'), JSON.stringify(config))
  const args = ['--pdeathsig', 'KILL', '--', 'docker-registry', 'serve', join(directory, 'config.yml')]
  const child = spawn('setpriv', args, { stdio: 'ignore' })
  await until('the registry to respond', START_DEADLINE_MS, () => isUp(host))
  return { host, stop: () => kill(child) }
}

const isUp = async (host: string): Promise<true | null> => {
  const response = await fetch(`http://${host}/v2/`).catch(() => null)
  return response?.status === 401 ? true : null
}

const kill = (child: ChildProcess): Promise<void> =>
  new Promise(done => {
    if (child.exitCode !== null || child.signalCode !== null) return done()
    child.once('exit', () => done())
    child.kill('SIGKILL')
  })
