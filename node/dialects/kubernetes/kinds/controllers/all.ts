/** The list of controller kinds, whose objects are stored as Tutti workloads. Register a new controller kind here. */
import type { Controller } from './controller.ts'
import { CRON_JOB } from './cronjobs/kind.ts'
import { DAEMON_SET } from './daemonsets/kind.ts'
import { DEPLOYMENT } from './deployments/kind.ts'
import { JOB } from './jobs/kind.ts'
import { REPLICA_SET, REPLICATION_CONTROLLER } from './replicasets/kind.ts'
import { STATEFUL_SET } from './statefulsets/kind.ts'

export const CONTROLLERS: readonly Controller[] = [
  DEPLOYMENT,
  REPLICA_SET,
  REPLICATION_CONTROLLER,
  STATEFUL_SET,
  DAEMON_SET,
  JOB,
  CRON_JOB,
]

const byKind = new Map(CONTROLLERS.map(controller => [controller.kind, controller]))

/** Null if the kind is not a controller, such as Pod. */
export const controllerOfKind = (kind: string): Controller | null => byKind.get(kind) ?? null
