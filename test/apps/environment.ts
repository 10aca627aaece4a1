/** What all applications share: a cluster of three nodes, a Docker host with Traefik, an ACME server and a browser. */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LabCluster } from '../chaos/cluster.ts'
import type { Host } from '../chaos/host.ts'
import { BRIDGE_ADDRESS } from '../chaos/lab.ts'
import { openBrowser, type TestBrowser } from '../harness/browser/browser.ts'
import { startAcmeServer } from '../harness/network/acme-server.ts'
import { loadPythonImage, loadServerImages } from './images.ts'
import { openDockerProject, startTraefik } from './platforms/docker.ts'
import { assertSuccess, type Project } from './platforms/platform.ts'
import { API_PORT, openTuttiProject } from './platforms/tutti.ts'

const CERTIFICATE_SECONDS = 86_400

export type Platform = 'docker' | 'tutti'

export type Environment = {
  readonly cluster: LabCluster
  /** The node that runs the databases and serves all sites. The two other nodes have the label `tier=web`. */
  readonly dataHost: Host
  /** A host outside the cluster. It runs the Docker Compose reference, and containerised clients. */
  readonly dockerHost: Host
  /** The certificate file of the CA that signs the certificates of all sites. */
  readonly caFile: string
  readonly browser: TestBrowser
  /** Makes a hostname resolve to a host. */
  point(hostname: string, host: Host): Promise<void>
  /** Copies an application's folder to a directory that no node can see, and logs in. */
  openProject(platform: Platform, name: string, isTenant: boolean): Promise<Project>
}

/** `defer` gets a cleanup function for each part as soon as the part exists. The caller runs them in reverse order. */
export const openEnvironment = async (defer: (cleanUp: () => unknown) => void): Promise<Environment> => {
  const cluster = await LabCluster.found(3, {
    hasEngine: true,
    labelsOf: number => [number === 1 ? 'tier=data' : 'tier=web'],
    nameServer: BRIDGE_ADDRESS,
    nodeFlags: ['--api', `0.0.0.0:${API_PORT}`],
  })
  defer(() => cluster.close())
  const { lab } = cluster
  const dataHost = lab.host(1)
  const projects = join(lab.directory, 'projects')
  mkdirSync(projects)
  // Hosts share this machine's file system. Hide the projects, so that a bind mount from the user's folder cannot work
  // by accident.
  for (const host of lab.hosts) host.inside(['mount', '-t', 'tmpfs', '-o', 'ro', 'tmpfs', projects])
  await lab.add(1)
  const dockerHost = lab.host(4)

  const acme = await startAcmeServer(CERTIFICATE_SECONDS, BRIDGE_ADDRESS)
  defer(() => acme.stop())
  assertSuccess(acme.command, await dataHost.tutti(acme.command))
  startTraefik(dockerHost, acme)
  await Promise.all([...lab.hosts.map(loadPythonImage), ...[dataHost, dockerHost].map(loadServerImages)])
  const browser = await openBrowser({ trusts: acme.root })
  defer(() => browser.close())

  return {
    cluster,
    dataHost,
    dockerHost,
    caFile: acme.root,
    browser,
    point: (hostname, host) => acme.lead(hostname, [host.address]),
    openProject(platform, name, isTenant) {
      const source = { name, isTenant, folder: join(projects, platform, name) }
      cpSync(fileURLToPath(new URL(name, import.meta.url)), source.folder, { recursive: true })
      return platform === 'docker'
        ? openDockerProject(source, dockerHost, acme)
        : openTuttiProject(source, cluster, acme)
    },
  }
}
