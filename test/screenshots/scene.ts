/** The cluster in the screenshots: three real nodes on one Docker engine, with nginx, gunicorn, PostgreSQL and Redis. */
import { get } from 'node:http'
import { fileURLToPath } from 'node:url'
import { type DockerEngine, startDockerEngine } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { POSTGRESQL_ROOT, PYTHON_ROOT } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { until } from '../harness/run-command.ts'

const READY_WITHIN_MS = 180_000
const REQUEST_INTERVAL_MS = 400
const PATH = 'ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin'
const PYTHON_IMAGES = ['shop-api:2.4.1', 'shop-web:2.4.1', 'redis:7.0', 'blog-web:1.8.0']

export const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

export type Scene = { readonly cluster: LocalCluster; close(): Promise<void> }

const loadImages = (engine: DockerEngine): void => {
  // Debian's root file system with Python also has nginx and Redis. A commit gives each name an image of its own.
  const base = engine.docker('import', '--change', PATH, need(PYTHON_ROOT)).trim()
  const container = engine.docker('create', base, 'true').trim()
  for (const name of PYTHON_IMAGES) engine.docker('commit', '--message', name, container, name)
  engine.docker('rm', container)
  engine.docker('import', need(POSTGRESQL_ROOT), 'tutti-test/postgresql-root')
  engine.docker('build', '--tag', 'postgres:15', pathOf('../apps/images/postgresql'))
  engine.docker('rmi', 'tutti-test/postgresql-root')
}

const deploy = async (cluster: LocalCluster): Promise<void> => {
  const node = cluster.node(0)
  for (const args of [
    ['secret', 'create', 'shop/db', '--from-literal', 'POSTGRES_PASSWORD=not-on-any-page'],
    ['config', 'create', 'shop/nginx', '--from-file', pathOf('nginx.conf')],
    ['apply', '--detach', '-f', pathOf('projects.yaml')],
  ]) {
    const { code, stderr } = await cluster.tutti(node, args)
    if (code !== 0) throw new Error(`tutti ${args.join(' ')} failed: ${stderr}`)
  }
  await until('the projects to start', READY_WITHIN_MS, async () => {
    const workloads = await node.client(AbortSignal.timeout(READY_WITHIN_MS)).workloads()
    const isSettled = workloads.every(
      ({ name, kind, healthy, wanted }) => kind === 'batch' || name === 'reports/worker' || healthy >= wanted,
    )
    return isSettled ? true : null
  })
}

export const openScene = async (): Promise<Scene> => {
  const engine = await startDockerEngine()
  loadImages(engine)
  const cluster = await LocalCluster.startOn(engine, 3)
  await deploy(cluster)
  // Requests give the sites' charts and the logs something to show.
  const traffic = setInterval(() => {
    for (const host of ['shop.example.com', 'blog.example.com'])
      get({ host: cluster.node(0).address, headers: { host } }, response => response.resume()).on(
        'error',
        () => {},
      )
  }, REQUEST_INTERVAL_MS)
  return {
    cluster,
    async close() {
      clearInterval(traffic)
      await cluster.stop()
      engine.close()
    },
  }
}
