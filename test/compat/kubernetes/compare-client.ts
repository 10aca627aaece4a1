/** Registers the tests of one kubectl: a cluster answers it as a real Kubernetes did. See `../compare.ts`. */
import type { Kubectl } from '../../harness/prerequisites/clients.ts'
import { type Differences, withDifferences } from '../command.ts'
import { compareWithRecords } from '../compare.ts'
import { recordsOf } from '../records.ts'
import { startCluster } from './cluster.ts'
import { groupsFor } from './commands.ts'
import { Subject } from './subject.ts'

export const compareClient = (kubectl: Kubectl, differences: Differences = {}): void =>
  compareWithRecords({
    groups: groupsFor(kubectl).map(group => withDifferences(group, differences)),
    records: recordsOf('kubernetes', kubectl.version),
    async start() {
      const cluster = await startCluster()
      const subject = new Subject({ kubectl: kubectl.path, ...cluster, hasContainers: true })
      return {
        run: ({ groups, onAnswer, last }) => subject.runAll(groups, onAnswer, last),
        async close() {
          subject.close()
          await cluster.close()
        },
      }
    },
  })
