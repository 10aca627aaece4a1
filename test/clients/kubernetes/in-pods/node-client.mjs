/**
 * Runs in a pod, with the in-cluster configuration of the Node client. Prints the pods that it can list, or the error.
 */
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node'

const [server] = process.argv.slice(2)
const config = new KubeConfig()
config.loadFromCluster()
// Connects by DNS name instead of the address in the environment. The certificate covers both.
if (server !== undefined) config.clusters = config.clusters.map(cluster => ({ ...cluster, server }))
try {
  const { items } = await config.makeApiClient(CoreV1Api).listNamespacedPod({ namespace: 'default' })
  console.log(items.map(({ metadata }) => metadata.name).join(' '))
} catch (thrown) {
  if (thrown.code === undefined) throw thrown
  console.log(`${thrown.code} ${JSON.parse(thrown.body).message}`)
}
