/**
 * The APIs ("dialects") that every node serves. A dialect translates one system's protocol to the shared operations in
 * node/api/. To add one, create a folder and list it here.
 */
import type { DialectFactory } from '../api/dialect.ts'
import { dockerDialect } from './docker/docker.ts'
import { fleetDialect } from './fleet/fleet.ts'
import { kubernetesDialect } from './kubernetes/kubernetes.ts'
import { chronosDialect } from './marathon/chronos/chronos.ts'
import { marathonDialect } from './marathon/marathon.ts'
import { mesosDialect } from './mesos/mesos.ts'
import { metricsDialect } from './metrics/metrics.ts'
import { nativeDialect } from './native/native.ts'

/**
 * The first dialect also handles requests that no dialect owns. Kubernetes precedes Docker, because it recognizes its
 * own clients on the path that both use.
 */
export const DIALECTS: readonly [DialectFactory, ...DialectFactory[]] = [
  nativeDialect,
  mesosDialect,
  kubernetesDialect,
  dockerDialect,
  marathonDialect,
  chronosDialect,
  fleetDialect,
  metricsDialect,
]
