/** User-facing messages for ports that cannot be bound. */
import { Failure } from '../../diagnostics/errors.ts'
import type { ListenAddress, Opening } from './opening.ts'

const LOW_PORTS_END = 1_024

/**
 * Returns one sentence per port that failed to bind. `isOwn` excludes addresses that only this node's pods use, where
 * the node's DNS server may hold the port.
 */
export const problemsOf = (
  openings: readonly Pick<Opening, 'place' | 'refusal'>[],
  isOwn: (address: string) => boolean,
): readonly string[] => {
  const ports = Map.groupBy(openings, ({ place }) => `${place.port}/${place.protocol}`)
  return [...ports].flatMap(([port, all]) => {
    const failed = all.filter(({ place, refusal }) => refusal() !== null && !isOwn(place.host))
    const error = failed[0]?.refusal()
    if (!error) return []
    const where =
      failed.length === all.length ? '' : ` on ${failed.map(({ place }) => place.host).join(', ')}`
    return [`port ${port} is not served by this node${where}: ${explain(error, failed[0]!.place.port)}`]
  })
}

const explain = ({ code, message }: NodeJS.ErrnoException, port: number): string => {
  if (code === 'EADDRINUSE') return 'another process on this machine listens on it'
  if (code === 'EACCES' && port < LOW_PORTS_END)
    return `ports below ${LOW_PORTS_END} require root, or: sysctl -w net.ipv4.ip_unprivileged_port_start=${port}`
  return message
}

/** `error` is the system's bind error. It is absent if another pod uses the port. */
export const portInUse = (
  { host, port }: { readonly host: string | null; readonly port: ListenAddress['port'] },
  error?: NodeJS.ErrnoException,
): Failure => {
  const isInUse = error === undefined || error.code === 'EADDRINUSE'
  return new Failure(
    isInUse ? 'E_PORT_IN_USE' : 'E_RUNTIME_UNAVAILABLE',
    {
      message: isInUse ? `Port ${port} on ${host} is in use.` : `Port ${port} on ${host} can't be opened.`,
      why: error === undefined ? 'another pod on this node uses it' : explain(error, port),
    },
    { facts: { port, host }, cause: error },
  )
}
