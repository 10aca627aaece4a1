/**
 * The reference platform: Docker Compose on a host outside the cluster, behind a real Traefik that reads the labels.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../../chaos/host.ts'
import type { AcmeServer } from '../../harness/network/acme-server.ts'
import { COMPOSE_2, DOCKER_20, TRAEFIK } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { type Finished, run, until } from '../../harness/run-command.ts'
import { awaitCertificate } from './certificate.ts'
import { assertSuccess, type Project, type ProjectSource, type Variables, WITHIN_MS } from './platform.ts'

const DOMAIN = 'docker.example.com'
/** An override file, for projects whose `compose.yaml` declares its site in a way that Traefik does not read. */
const TRAEFIK_LABELS = 'on-docker.yaml'

/** Debian's client builds without the buildx plugin. */
export const runDocker = async ({ dockerSocket }: Host, args: readonly string[]): Promise<string> => {
  const argv = ['--host', `unix://${dockerSocket}`, ...args]
  return assertSuccess(['docker', ...args], await run(need(DOCKER_20), argv, { timeoutMs: WITHIN_MS }))
}

export const startTraefik = (host: Host, acme: AcmeServer): void => {
  const resolver = '--certificatesresolvers.letsencrypt.acme'
  host.startProgram('traefik', [
    need(TRAEFIK),
    '--global.checknewversion=false',
    '--api.insecure',
    '--entrypoints.web.address=:80',
    '--entrypoints.web.http.redirections.entrypoint.to=websecure',
    '--entrypoints.websecure.address=:443',
    `--providers.docker.endpoint=unix://${host.dockerSocket}`,
    '--providers.docker.exposedbydefault=false',
    '--providers.providersthrottleduration=10ms',
    `${resolver}.caserver=${acme.directory}`,
    `${resolver}.cacertificates=${acme.serverCertificate}`,
    `${resolver}.httpchallenge.entrypoint=web`,
    `${resolver}.keytype=EC256`,
    `${resolver}.storage=${join(host.directory, 'acme.json')}`,
  ])
}

type TraefikService = { readonly serverStatus?: Readonly<Record<string, string>> }

/** Waits for Traefik, which sees a healthy container slightly later than Compose does. */
const awaitRoutes = async (host: Host, project: string): Promise<void> => {
  const labels = [`com.docker.compose.project=${project}`, 'traefik.enable=true']
  const ids = await runDocker(host, ['ps', '--quiet', ...labels.map(label => `--filter=label=${label}`)])
  const format = '--format={{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}'
  const lines = await runDocker(host, ['inspect', format, ...ids.trim().split('\n')])
  const containers = lines.trim().split('\n')
  const areRouted = async (): Promise<true | null> => {
    const response = await fetch(`http://${host.address}:8080/api/http/services`)
    const services = (await response.json()) as readonly TraefikService[]
    const urls = services.flatMap(({ serverStatus = {} }) => Object.keys(serverStatus))
    const routed = urls.map(url => new URL(url).hostname)
    return containers.every(line => line.split(' ').some(address => routed.includes(address))) || null
  }
  await until(`Traefik to route to ${project}`, WITHIN_MS, areRouted, () => host.programLog('traefik'), 200)
}

export const openDockerProject = async (
  { name, folder }: ProjectSource,
  host: Host,
  acme: AcmeServer,
): Promise<Project> => {
  const hostname = `${name}.${DOMAIN}`
  await acme.lead(hostname, [host.address])
  const files = existsSync(join(folder, TRAEFIK_LABELS)) ? ['-f', 'compose.yaml', '-f', TRAEFIK_LABELS] : []
  const attempt = (args: readonly string[], variables: Variables = {}): Promise<Finished> =>
    run('env', ['--chdir', folder, need(COMPOSE_2), ...files, ...args], {
      timeoutMs: WITHIN_MS,
      env: { PATH: '/usr/bin:/bin', DOCKER_HOST: `unix://${host.dockerSocket}`, DOMAIN, ...variables },
    })
  const compose = async (args: readonly string[], variables?: Variables): Promise<string> =>
    assertSuccess(['docker compose', ...args], await attempt(args, variables))
  let applied: Variables = {}
  const up = async (variables: Variables = {}): Promise<void> => {
    applied = variables
    await compose(['up', '--wait'], variables)
    await awaitRoutes(host, name)
    await awaitCertificate(hostname, acme.root, () => host.programLog('traefik'))
  }
  return {
    hostname,
    up,
    run: (service, command) => attempt(['run', '--rm', '--no-deps', '--no-TTY', service, ...command]),
    exec: (service, command) => compose(['exec', '--no-TTY', service, ...command]),
    listRunning: async () => (await compose(['ps', '--services'])).split('\n').filter(Boolean).sort(),
    readLogs: (flags = []) => compose(['logs', ...flags]),
    async restart() {
      await compose(['restart'])
      // `restart` does not wait for health checks.
      await up(applied)
    },
    async remove() {
      await compose(['down'])
    },
    countContainers: () =>
      host.docker('ps', '--quiet', `--filter=label=com.docker.compose.project=${name}`).split('\n').length -
      1,
  }
}
