/** A scheduler world with a database on a replicated volume. It plays the leader's volume controller and the standbys. */
import {
  explain,
  findVolumeGroup,
  nextSilenceMs,
  planVolumes,
  podsOfNode,
  VOLUME_KIND,
  type VolumePolicy,
  volumeRefOf,
  volumeStatusOf,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { type Act, id, World } from '../fixtures.ts'

export const AUTOMATIC: VolumePolicy = { replicas: 2, maxDataLossMs: 60_000 }
export const HOUR_MS = 3_600_000

export const mountsOf = (...volumes: string[]) =>
  volumes.map(volume => ({ path: `/${volume}`, source: { volume } }))

export class VolumeWorld extends World {
  #copyNumber = 0

  /** Runs `db` with the volume `data` on the first node. */
  static of(policy: VolumePolicy | null = AUTOMATIC, nodes = ['ash', 'birch', 'cedar']): VolumeWorld {
    const world = new VolumeWorld().init(...nodes)
    return world.create('data').deploy(policy).settle().control()
  }

  create(name: string): this {
    return this.ok({ type: 'object/Put', spec: { type: 'volume', name, node: id('ash') }, checkIndex: 0 })
  }

  deploy(
    policy: VolumePolicy | null,
    facts: Partial<WorkloadSpec> = {},
    one: Parameters<World['apply']>[1] = {},
  ): this {
    const policies = policy === null ? {} : { volumePolicies: [{ volume: 'data', policy }] }
    return this.apply({ name: 'db', count: 1, ...policies, ...facts }, { mounts: mountsOf('data'), ...one })
  }

  row(name = 'data') {
    return VOLUME_KIND.get(this.state, name)!
  }

  status(name = 'data') {
    return volumeStatusOf(this.row(name))
  }

  /** The guards for the whole group of `data`. */
  refs() {
    return findVolumeGroup(this.state, 'data')!.volumes.map(volumeRefOf)
  }

  owner(name = 'data'): string {
    return this.row(name).spec.node!.slice('id-'.length)
  }

  standbys(name = 'data'): string[] {
    return this.status(name).standbys.map(({ node }) => node.slice('id-'.length))
  }

  /** Applies the leader's commands until it has none. Every cron expression is due an hour after its last run. */
  control(): this {
    for (let round = 0; round < 10; round++) {
      const commands = planVolumes(this.state, {
        nowMs: this.nowMs,
        nextTime: (_, afterMs) => afterMs + HOUR_MS,
      })
      if (commands.length === 0) return this
      for (const command of commands) this.ok(command)
    }
    throw new Error('the volume controller does not converge')
  }

  copy(node = this.standbys()[0]!): this {
    const copy = { id: `c${++this.#copyNumber}`, asOfMs: this.nowMs }
    return this.ok({ type: 'volume/ReportCopy', volumes: this.refs(), node: id(node), copy })
  }

  /** Lets the time pass for which the leader's fencing controller would wait. */
  fence(name: string): this {
    for (;;) {
      const node = this.node(name)
      const silentMs = nextSilenceMs(this.state, node, podsOfNode(this.state, node.id))
      if (silentMs === null) return this
      this.nowMs = Math.max(this.nowMs, node.stateChangedAtMs + silentMs)
      this.ok({ type: 'node/Fence', id: node.id, sinceMs: node.stateChangedAtMs, silentMs })
    }
  }

  fail(name: string): this {
    return this.verdict(name, 'dead').fence(name).control().settle()
  }

  promotion(node = this.standbys()[0]!): Extract<Act, { type: 'volume/Promote' }> {
    const copyId = this.status().standbys.find(one => one.node === id(node))!.copy!.id
    return { type: 'volume/Promote', volumes: this.refs(), to: id(node), copyId }
  }

  activate(): this {
    return this.ok({ type: 'volume/Activated', volumes: this.refs(), node: id(this.owner()) }).settle()
  }

  /** The names of the nodes with an unfinished pod of `db`. */
  writers(): string[] {
    return this.live('db').map(({ node }) => node.slice('id-'.length))
  }

  explanation(): string {
    return explain(this.state, 'db.1', this.nowMs)!.sentences.join('\n')
  }
}
