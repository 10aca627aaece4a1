/** Counts the active connections of a pod that runs on a local engine. */
import { readFile } from 'node:fs/promises'
import type { ContainerInfo } from 'dockerode'
import type { PodPort } from '../../../../scheduler/index.ts'
import { inspectContainer } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import { connectionsOf } from '../../host/connections.ts'
import { innerPort, isSandbox } from '../containers.ts'
import { PROGRAM_NAME } from './program-image.ts'

/** The container's PID on the engine's machine, or 0 if it is not running. */
export const pidOf = async (engine: Engine, id: string): Promise<number> =>
  (await inspectContainer(engine, id)).State.Pid

/**
 * The PID of a sandbox (pause container), or null if it is on another machine or has exited. Two checks identify the
 * process. Its cgroup contains the container ID from the start, but not with every engine. Its process name is briefly
 * that of the engine's helper.
 */
export const processOf = async (engine: Engine, id: string): Promise<number | null> => {
  const pid = await pidOf(engine, id)
  const read = (file: string): Promise<string> => readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '')
  const isHere = (await read('cgroup')).includes(id) || (await read('comm')).trim() === PROGRAM_NAME
  return isHere ? pid : null
}

/** `listed` holds the pod's containers. Returns null if this machine cannot determine the count. */
export const podConnections = async (
  engine: Engine,
  listed: readonly ContainerInfo[],
  ports: readonly PodPort[],
): Promise<number | null> => {
  const sandbox = listed.find(isSandbox)
  const pid = sandbox === undefined ? null : await processOf(engine, sandbox.Id)
  if (pid === null) return null
  const isOnHost = sandbox?.HostConfig.NetworkMode === 'host'
  return connectionsOf(pid, isOnHost ? ports.map(innerPort) : null)
}
