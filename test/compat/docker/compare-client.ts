/**
 * Registers the tests that compare a cluster with a real engine's records, for one docker version. See `../compare.ts`.
 */
import { DOCKER_CLIENTS } from '../../harness/prerequisites/clients.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { type Differences, withDifferences } from '../command.ts'
import { compareWithRecords, type Run } from '../compare.ts'
import { recordsOf } from '../records.ts'
import { STAGES } from './commands.ts'
import { Subject, startCluster } from './subject.ts'

export const compareClient = (version: keyof typeof DOCKER_CLIENTS, differences: Differences = {}): void => {
  const client = need(DOCKER_CLIENTS[version])
  const stages = STAGES.map(stage => stage.map(group => withDifferences(group, differences)))
  compareWithRecords({
    groups: stages.flat(),
    records: recordsOf('docker', String(version)),
    async start() {
      const subject = await new Subject(await startCluster(), client).start()
      const run = async ({ groups, last, onResult }: Run): Promise<void> => {
        for (const stage of stages)
          await Promise.all(
            stage
              .filter(group => groups.includes(group))
              .map(group => subject.runGroup(group, onResult, last(group))),
          )
      }
      return { run, close: () => subject.close() }
    },
  })
}
