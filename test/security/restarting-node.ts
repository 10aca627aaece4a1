/**
 * A child process of `network-policies.test.ts`: a node's network restarts with a state that lacks the last entry of
 * its log, a policy change.
 */
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import type { ConsensusStatus } from '../../node/consensus/consensus.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { openNetwork } from '../../node/network/network.ts'
import { NetworkWorld } from '../harness/network-world.ts'
import { virtualClock } from '../harness/virtual-clock.ts'
import { id } from '../unit/scheduler/fixtures.ts'

const [address = ''] = process.argv.slice(2)

/** Starts and stops the network, and prints whether the pod's policy is installed. */
const run = async (facts: { allowFrom?: string[] }, unappliedCount: number): Promise<void> => {
  const { state } = new NetworkWorld().found('ash').run('db', ['10.80.1.2'], facts)
  const clock = virtualClock()
  const network = await openNetwork({
    config: {
      address,
      dataDirectory: tmpdir(),
      isOneMachine: false,
      network: 'auto',
      sitePorts: null,
      siteProxy: 'own',
    },
    detected: { kind: 'process', isLocal: true },
    clock,
    log: silentLog,
  })
  const status = {
    appliedIndex: state.index,
    commitIndex: state.index,
    lastIndex: state.index + unappliedCount,
  }
  network.follow(id('ash'), {
    state: () => state,
    status: () => status as ConsensusStatus,
    subscribe: () => () => undefined,
    submit: () => Promise.reject(new Error('there is no leader')),
  })
  clock.advance(1_000)
  await network.stop()
  console.log(
    execFileSync('nft', ['list', 'table', 'ip', 'tutti'], { encoding: 'utf8' }).includes('10.80.1.2 : jump'),
  )
}

await run({ allowFrom: [] }, 0)
await run({}, 1)
await run({}, 0)
process.exit()
