/** The command-line clients that tests run in several versions. */
import { DOCKER_20, DOCKER_28, DOCKER_29, KUBECTL_1_20, KUBECTL_1_32 } from './catalog.ts'
import { need } from './prerequisite.ts'

/** Docker clients by major version. Each uses a different API version. */
export const DOCKER_CLIENTS = { 20: DOCKER_20, 28: DOCKER_28, 29: DOCKER_29 } as const

/** Returns the paths of the Docker clients, newest first. */
export const needDockerClients = (): readonly string[] => Object.values(DOCKER_CLIENTS).toReversed().map(need)

export type Kubectl = {
  readonly path: string
  readonly version: '1.32' | '1.20'
}

export const needKubectl = (): Kubectl => ({ path: need(KUBECTL_1_32), version: '1.32' })

export const needOldKubectl = (): Kubectl => ({ path: need(KUBECTL_1_20), version: '1.20' })

/** Environment variables for short commands, in which Go's garbage collector would take a fifth of the CPU time. */
export const WITHOUT_GC = { GOGC: 'off' } as const
