/** Builds the input of `assembleNode` from the real disk, network, runtime and randomness. The simulator builds a virtual one. */
import { randomInt } from 'node:crypto'
import { join } from 'node:path'
import { lan, local } from '../../gossip/index.ts'
import { podKeyOf } from '../agent/assignments/assignments.ts'
import { createProber } from '../agent/prober/prober.ts'
import { countAllowed } from '../api/operations/limits/limits.ts'
import { callHook } from '../autoscale/machine-hook.ts'
import { openSnapshots } from '../consensus/snapshots.ts'
import { recordedLog } from '../data-directory/recorded-log.ts'
import { watchClocks } from '../peers/clock-watch.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import { watchDisks } from '../presence/disk-watch.ts'
import { peerAddressesOf } from '../presence/facts.ts'
import { createPressureCheck } from '../presence/machine-pressure.ts'
import { podsEndWithNode } from '../presence/service-unit.ts'
import { createProcessGuard } from '../runtime/guard/process-guard.ts'
import { readListening } from '../runtime/ports-in-use.ts'
import type { Runtime } from '../runtime/runtime.ts'
import { createNodeKeys } from '../transport/node-keys.ts'
import type { NodeParts } from './node-parts.ts'
import type { NodeResources } from './open-resources.ts'

/** Uses `runtime` instead of `resources.runtime`. Also starts to measure the clock skew. */
export const buildRealParts = (
  resources: NodeResources,
  runtime: Runtime,
  measure: NonNullable<NodeParts['autoscaling']>['measure'],
): NodeParts => {
  const { config, clock, log, opened, transport, entry, facts, book, end, chaos } = resources
  const clocks = watchClocks({
    peers: createPeerApi(transport, clock),
    connected: () => transport.near(),
    clock,
    random: Math.random,
  })
  opened.push(() => clocks.stop())
  const watch: NonNullable<NodeParts['watchDisks']> = onChange =>
    watchDisks({ data: config.dataDirectory, images: resources.detected.imageDirectory, clock }, onChange)
  return {
    id: facts.id,
    origin:
      entry.record.founded === null
        ? { type: 'member', admission: entry.record.admission ?? null }
        : { type: 'create', cluster: entry.record.founded },
    registration: facts,
    addresses: peerAddressesOf(config, facts),
    clock: chaos?.breakClock(clock) ?? clock,
    random: () => randomInt(2 ** 32) / 2 ** 32,
    log,
    transport,
    keepCopy: resources.keepCopy,
    logStore: recordedLog(resources.logStore, () => resources.keepRecord({ hasLog: true })),
    snapshotStore: openSnapshots({ directory: join(config.dataDirectory, 'snapshots'), log }),
    runtime,
    ...(resources.detected.isLocal ? { readListening } : {}),
    prober: createProber(runtime),
    guard: createProcessGuard({ directory: config.dataDirectory, runtime: resources.detected.guard, log }),
    endTraffic: pod =>
      resources.network.endTraffic(
        pod,
        async () => (await runtime.connections?.(podKeyOf(entry.record.clusterId, pod), pod.ports)) ?? null,
      ),
    keys: createNodeKeys(resources.identity),
    knownPeers: entry.peers,
    rememberPeers: peers => book.replace(peers),
    onFatal: end,
    onRemoved: () => resources.network.leave(),
    doPodsEnd: podsEndWithNode(facts.runtime),
    pressures: createPressureCheck(),
    autoscaling: { measure, countAllowed },
    callHook,
    watchDisks: chaos?.breakDisks(watch) ?? watch,
    clockSkewMs: () => clocks.skewMs(),
    swimOptions: config.isOneMachine ? local : lan,
  }
}
