/** Tutti as a laptop or a CI job uses it: the command runs outside all hosts, and is logged in over the network with a token. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import type { LabCluster } from '../../chaos/cluster.ts'
import type { AcmeServer } from '../../harness/network/acme-server.ts'
import { NODE_LAUNCHER } from '../../harness/program/launcher.ts'
import { type Finished, run } from '../../harness/run-command.ts'
import { awaitCertificate } from './certificate.ts'
import { assertSuccess, type Project, type ProjectSource, type Variables, WITHIN_MS } from './platform.ts'

const DOMAIN = 'tutti.example.com'
export const API_PORT = 7700

type Pod = { readonly workload: string; readonly state: string }

/** The user logs in to the first host, and the site's hostname resolves to that host. */
export const openTuttiProject = async (
  { name, folder, isTenant }: ProjectSource,
  cluster: LabCluster,
  acme: AcmeServer,
): Promise<Project> => {
  const host = cluster.lab.host(1)
  const hostname = `${name}.${DOMAIN}`
  await acme.lead(hostname, [host.address])
  const home = mkdtempSync(join(folder, '..', 'home-'))
  const attempt = (args: readonly string[], variables: Variables = {}): Promise<Finished> =>
    run('env', ['--chdir', folder, process.execPath, NODE_LAUNCHER, ...args], {
      timeoutMs: WITHIN_MS,
      env: { PATH: '/usr/bin:/bin', HOME: home, NO_COLOR: '1', DOMAIN, ...variables },
    })
  const tutti = async (args: readonly string[], variables?: Variables): Promise<string> =>
    assertSuccess(['tutti', ...args], await attempt(args, variables))

  const scope = isTenant ? ['--namespace', name] : []
  const create = ['token', 'create', '--quiet', '--role', 'operator', '--allow', 'exec', ...scope]
  const token = assertSuccess(create, await host.tutti(create))
  await tutti(['login', `https://${host.address}:${API_PORT}`, '--token', token.trim()])

  return {
    hostname,
    async up(variables) {
      await tutti(['apply'], variables)
      await awaitCertificate(hostname, acme.root, () => host.nodeLog())
    },
    run: (service, command) => attempt(['run', '--like', `${name}/${service}`, '--', ...command]),
    exec: (service, command) => tutti(['exec', `${name}/${service}`, '--', ...command]),
    async listRunning() {
      const { items }: { items: readonly Pod[] } = JSON.parse(await tutti(['ps', name, '-o', 'json']))
      const running = items.filter(({ state }) => state === 'running')
      return running.map(({ workload }) => workload.slice(`${name}/`.length)).sort()
    },
    readLogs: (flags = []) => tutti(['logs', name, ...flags]),
    async restart() {
      await tutti(['restart', name])
    },
    async remove() {
      await tutti(['rm', '--yes', `${name}/`])
    },
    countContainers: () => [...cluster.owners().keys()].filter(pod => pod.startsWith(`${name}/`)).length,
  }
}
