/** The ways in which the databases lose their machine. */
import { randomBytes } from 'node:crypto'
import { existsSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { must, run } from '../../harness/run-command.ts'
import type { Host } from '../host.ts'
import { type Databases, STEP_TIMEOUT_MS } from './databases.ts'

export type Fault = {
  /** Returns when the owner is lost. */
  inject(databases: Databases, owner: Host, standby: Host): Promise<void> | void
  /** Runs after the failover. */
  check?(databases: Databases, successor: Host): void
  heal(owner: Host): Promise<void> | void
}

/** rsync copies in alphabetical order, so it has reached this file after `base/` and before `pg_wal/`. */
const BALLAST = 'm-ballast'
const BALLAST_BYTES = 48 * 1024 * 1024
/** At this rate, the ballast takes 20 s. */
const THROTTLE = ['tbf', 'rate', '20mbit', 'burst', '64k', 'latency', '50ms']

const kill = (host: Host): void => host.kill({ silent: true })

const reboot = async (host: Host): Promise<void> => {
  await host.revive()
  host.startNode([])
}

/** Returns how much of the ballast is on a host's disk, under any name that rsync may give it. */
const measureBallast = async ({ directory }: Host): Promise<number> => {
  const pruned = ['(', '-name', 'overlay2', '-o', '-name', 'base', ')', '-prune', '-o']
  const args = [directory, ...pruned, '-name', `*${BALLAST}*`, '-printf', '%b\n']
  // Files vanish during the search, so the exit code means nothing.
  const { stdout } = await run('find', args, { timeoutMs: STEP_TIMEOUT_MS })
  return Math.max(...stdout.split('\n').map(blocks => Number(blocks) * 512))
}

const ballastPathOf = (databases: Databases, host: Host): string =>
  join(databases.livePath(host, 'postgresql'), '15', BALLAST)

/** Adds a large file to PostgreSQL's directory, and kills the owner once a part of that file has reached the standby. */
const killDuringCopy = async (databases: Databases, owner: Host, standby: Host): Promise<void> => {
  const staged = join(owner.directory, 'staged')
  writeFileSync(staged, randomBytes(BALLAST_BYTES))
  must('tc', ['qdisc', 'add', 'dev', standby.link, 'root', ...THROTTLE])
  renameSync(staged, ballastPathOf(databases, owner))
  await databases.until('the copy to reach the ballast', async () => (await measureBallast(standby)) || null)
  kill(owner)
  const receivedBytes = await measureBallast(standby)
  must('tc', ['qdisc', 'del', 'dev', standby.link, 'root'])
  assert.ok(receivedBytes < BALLAST_BYTES, 'the copy was incomplete when its source died')
}

export const FAULTS = {
  'its machine is killed': { inject: (_, owner) => kill(owner), heal: reboot },
  'its machine is killed in the middle of a copy': {
    inject: killDuringCopy,
    check(databases, successor) {
      assert.not.ok(existsSync(ballastPathOf(databases, successor)), 'the incomplete copy is not used')
    },
    heal: reboot,
  },
  'its machine is partitioned': {
    async inject(databases, owner) {
      owner.unplug()
      const cutMs = Date.now()
      // Otherwise there would be nothing to fence.
      await databases.until('writes during the partition', () => {
        const writers = databases.names.map(name => databases.journal.writers(name))
        const goesOn = writers.every(all =>
          all.some(({ node, acksMs }) => node === owner.name && acksMs.at(-1)! > cutMs),
        )
        return goesOn || null
      })
    },
    heal: owner => owner.plug(),
  },
} satisfies Readonly<Record<string, Fault>>

export type FaultName = keyof typeof FAULTS
