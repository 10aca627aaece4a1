/** Finds a pod's own IP address: its address in the pod network, or else the one that the engine assigned. */
import { inspectContainer } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import type { Host } from '../create-options.ts'

/** Returns `fallback` if the pod has no network of its own. */
export const addressIn = async (
  engine: Engine,
  host: (Host & { readonly started?: Promise<void> }) | null,
  fallback: string,
): Promise<string> => {
  if (host === null || host.address) return host?.address ?? fallback
  await host.started
  const { NetworkSettings } = await inspectContainer(engine, host.id)
  const given = Object.values(NetworkSettings.Networks ?? {}).map(({ IPAddress }) => IPAddress)
  return given.find(Boolean) ?? fallback
}
