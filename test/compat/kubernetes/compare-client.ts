/**
 * Registers the tests that compare a cluster with the records of a real Kubernetes, for one kubectl version. See
 * `../compare.ts`.
 */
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
        run: ({ groups, onResult, last }) => subject.runAll(groups, onResult, last),
        async close() {
          subject.close()
          await cluster.close()
        },
      }
    },
  })
