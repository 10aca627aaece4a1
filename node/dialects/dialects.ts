/** The APIs that every node serves. A new one is a folder of its own and a line here. */
import type { DialectFactory } from '../api/dialect.ts'
import { dockerDialect } from './docker/docker.ts'
import { fleetDialect } from './fleet/fleet.ts'
import { kubernetesDialect } from './kubernetes/kubernetes.ts'
import { chronosDialect } from './marathon/jobs/chronos.ts'
import { marathonDialect } from './marathon/marathon.ts'
import { mesosDialect } from './mesos/mesos.ts'
import { metricsDialect } from './metrics/metrics.ts'
import { nativeDialect } from './native/native.ts'

/** The first one also answers requests that no API owns. Kubernetes comes before Docker, because it knows its clients on their common path. */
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
