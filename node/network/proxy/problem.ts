/** What people read when a port of the machine can't be opened. */
import { Failure } from '../../diagnostics/errors.ts'
import type { ListenAddress, Opening } from './opening.ts'

const LOW_PORTS_END = 1_024

/** One sentence for each port. `isOwn`: whether the address is only for the pods of this node, whose DNS may have the port. */
export const problemsOf = (
  openings: readonly Pick<Opening, 'place' | 'refusal'>[],
  isOwn: (address: string) => boolean,
): readonly string[] => {
  const ports = Map.groupBy(openings, ({ place }) => `${place.port}/${place.protocol}`)
  return [...ports].flatMap(([port, all]) => {
    const refused = all.filter(({ place, refusal }) => refusal() !== null && !isOwn(place.host))
    const error = refused[0]?.refusal()
    if (!error) return []
    const where =
      refused.length === all.length ? '' : ` on ${refused.map(({ place }) => place.host).join(', ')}`
    return [`port ${port} is not served by this node${where}: ${whyNot(error, refused[0]!.place.port)}`]
  })
}

const whyNot = ({ code, message }: NodeJS.ErrnoException, port: number): string => {
  if (code === 'EADDRINUSE') return 'another program of the machine listens there'
  if (code === 'EACCES' && port < LOW_PORTS_END)
    return `ports below ${LOW_PORTS_END} need root, or: sysctl -w net.ipv4.ip_unprivileged_port_start=${port}`
  return message
}

/** `error`: of the system. Absent: another pod has the port. */
export const portInUse = (
  { host, port }: { readonly host: string | null; readonly port: ListenAddress['port'] },
  error?: NodeJS.ErrnoException,
): Failure => {
  const isTaken = error === undefined || error.code === 'EADDRINUSE'
  return new Failure(
    isTaken ? 'E_PORT_IN_USE' : 'E_RUNTIME_UNAVAILABLE',
    {
      message: isTaken ? `Port ${port} on ${host} is in use.` : `Port ${port} on ${host} can't be opened.`,
      why: error === undefined ? 'another pod of this node has it' : whyNot(error, port),
    },
    { facts: { port, host }, cause: error },
  )
}
