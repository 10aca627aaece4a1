/**
 * Records the results of each kubectl version against a real Kubernetes: for all groups, or for those given as
 * arguments.
 */
import { type Kubectl, needKubectl, needOldKubectl } from '../../harness/prerequisites/clients.ts'
import { type CommandResult, recordsOf } from '../records.ts'
import { groupsFor } from './commands.ts'
import { startRealServer } from './real/server.ts'
import { NODE_NAMES } from './real/simulated-nodes.ts'
import { Subject } from './subject.ts'

const named = process.argv.slice(2)

const record = async (kubectl: Kubectl): Promise<void> => {
  const groups = groupsFor(kubectl).filter(({ name }) => named.length === 0 || named.includes(name))
  if (groups.length === 0) return
  const server = await startRealServer(needKubectl().path)
  const subject = new Subject({ kubectl: kubectl.path, kubeconfig: server.kubeconfig, nodes: NODE_NAMES })
  const results = new Map<string, CommandResult[]>(groups.map(({ name }) => [name, []]))
  await subject.runAll(groups, ({ name }, _, result) => results.get(name)?.push(result))
  const records = recordsOf('kubernetes', kubectl.version)
  for (const group of groups) records.write(group, results.get(group.name) ?? [])
  subject.close()
  server.stop()
}

for (const kubectl of [needKubectl(), needOldKubectl()]) await record(kubectl)
