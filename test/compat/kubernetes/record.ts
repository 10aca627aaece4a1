/** Records what a real Kubernetes answers to each version of kubectl: all groups, or those that are named. */
import { type Kubectl, needKubectl, needOldKubectl } from '../../harness/prerequisites/clients.ts'
import { type Answer, recordsOf } from '../records.ts'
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
  const answers = new Map<string, Answer[]>(groups.map(({ name }) => [name, []]))
  await subject.runAll(groups, ({ name }, _, answer) => answers.get(name)?.push(answer))
  const records = recordsOf('kubernetes', kubectl.version)
  for (const group of groups) records.write(group, answers.get(group.name) ?? [])
  subject.close()
  server.stop()
}

for (const kubectl of [needKubectl(), needOldKubectl()]) await record(kubectl)
