/** Three Tutti nodes that share one private engine, which has the images that the commands use. */
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'

const NODES = 3
const WEB_IMAGES = ['nginx:1.27', 'nginx:1.28']
/** PID 1 of a container receives only the signals that it installs a handler for. */
const SERVE = ['sh', '-c', 'trap "exit 0" TERM; httpd -f & wait']

export type Cluster = {
  /** The contents of a kubeconfig file. */
  readonly kubeconfig: string
  readonly nodes: readonly string[]
  close(): Promise<void>
}

export const startCluster = async (): Promise<Cluster> => {
  const engine = await startDockerEngine()
  createImages(engine)
  const cluster = await LocalCluster.startOn(engine, NODES)
  const close = async (): Promise<void> => {
    await cluster.stop()
    engine.close()
  }
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), ['kubeconfig', '--print'])
  if (code !== 0) {
    await close()
    throw new Error(`tutti kubeconfig fails: ${stderr}`)
  }
  return { kubeconfig: stdout, nodes: cluster.nodes.map(({ name }) => name), close }
}

const createImages = (engine: DockerEngine): void => {
  const container = engine.docker('create', TEST_IMAGE, 'true').trim()
  for (const image of WEB_IMAGES)
    engine.docker('commit', '--change', `CMD ${JSON.stringify(SERVE)}`, container, image)
  engine.docker('rm', container)
}
