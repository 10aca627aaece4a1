/** The IP address that a pod sees as its own: that in the network of the cluster, else the one that the engine gave it. */
import { inspectContainer } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import type { Host } from '../create-options.ts'

/** `fallback`: where the pod has no network of its own. */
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
