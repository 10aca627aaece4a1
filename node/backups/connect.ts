/** Wires up backup targets. Their code is loaded on first use, so a cluster without backups pays nothing. */
import type { Transport } from '../transport/transport.ts'
import { BACKUP_SERVICE } from './records.ts'
import type { LocationDeps } from './targets/locations.ts'
import type { Targets } from './targets/repository.ts'

export type TargetParts = LocationDeps & { readonly transport: Pick<Transport, 'onOpen'> }

export const connectTargets = (parts: TargetParts): { targets(): Promise<Targets>; stop(): void } => {
  const stopped = new AbortController()
  let targets: Promise<Targets> | undefined
  parts.transport.onOpen(async opening => {
    const [{ acceptTunnels }, { findDirectory }] = await Promise.all([
      import('./targets/tunnel.ts'),
      import('./targets/locations.ts'),
    ])
    return acceptTunnels((target, path) => findDirectory(parts, target, path))(opening)
  }, BACKUP_SERVICE)
  return {
    targets() {
      targets ??= import('./targets/targets.ts')
        .then(({ createTargets }) => createTargets({ ...parts, stopped: stopped.signal }))
        .catch((thrown: unknown) => {
          targets = undefined
          throw thrown
        })
      return targets
    },
    stop: () => stopped.abort(),
  }
}
