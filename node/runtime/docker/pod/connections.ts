/** How many connections a pod on an engine of this machine serves. */
import { readFile } from 'node:fs/promises'
import type { ContainerInfo } from 'dockerode'
import type { PodPort } from '../../../../scheduler/index.ts'
import { inspectContainer } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import { connectionsOf } from '../../host/connections.ts'
import { innerPort, isSandbox } from '../containers.ts'
import { PROGRAM_NAME } from './program-image.ts'

/** As the engine's machine counts it. 0: it does not run. */
export const pidOf = async (engine: Engine, id: string): Promise<number> =>
  (await inspectContainer(engine, id)).State.Pid

/**
 * The process of a sandbox. Null: it is on another machine, or has ended. Its group names the container from the beginning, but not under
 * every engine; its own name is that of the engine's helper for a moment.
 */
export const processOf = async (engine: Engine, id: string): Promise<number | null> => {
  const pid = await pidOf(engine, id)
  const read = (file: string): Promise<string> => readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '')
  const isHere = (await read('cgroup')).includes(id) || (await read('comm')).trim() === PROGRAM_NAME
  return isHere ? pid : null
}

/** `listed`: the pod's containers. Null: this machine cannot tell. */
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
