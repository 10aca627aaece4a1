/**
 * Checks that a new process's ports are free. An engine reports a conflict itself, but a process would only fail when
 * it binds.
 */
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import type { ContainerSpec, PodPort } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'

/** Whether the port is socket-activated: the daemon listens on it, and passes the socket to the command. */
export const isHandedOver = (
  { socketActivation }: Pick<ContainerSpec, 'socketActivation'>,
  { protocol }: Pick<PodPort, 'protocol'>,
): boolean => socketActivation === 'all' || (socketActivation === true && protocol === 'tcp')

/** Throws E_PORT_IN_USE when another program has one of the ports. */
export const assertPortsFree = async (run: ContainerRun): Promise<void> => {
  for (const port of run.ports) {
    if (isHandedOver(run.spec, port)) continue
    const bind = port.protocol === 'tcp' ? listenOnce : receiveOnce
    for (const host of addressesOf(run, port)) {
      const error = await bind(host, port.host)
      if (error?.code === 'EADDRINUSE') throw portInUse(run, port, error, host)
    }
  }
}

export const portInUse = (
  { address }: Pick<ContainerRun, 'address'>,
  { host: port }: PodPort,
  cause: unknown,
  host = address,
): Failure => {
  const text = {
    message: `Port ${port} on ${address} is in use.`,
    why: 'another program of this machine listens there',
  }
  return new Failure('E_PORT_IN_USE', text, { facts: { port, host }, cause })
}

/**
 * The IPv4 wildcard, then the dual-stack one. Without IPv6, the second fails with an error other than EADDRINUSE, which
 * is ignored.
 */
const EVERY_ADDRESS = ['0.0.0.0', '::']

/**
 * A dynamic port is checked on all addresses, because most programs ignore HOST and bind the wildcard. With a fixed
 * port, that is the user's responsibility.
 */
const addressesOf = ({ address, spec }: ContainerRun, { name }: PodPort): readonly string[] => {
  const isDynamic = spec.ports.some(port => port.name === name && port.host === null)
  return isDynamic ? EVERY_ADDRESS : [address]
}

type Bind = (host: string, port: PodPort['host']) => Promise<NodeJS.ErrnoException | null>

const listenOnce: Bind = (host, port) =>
  new Promise(done => {
    const server = createServer()
    server.once('error', done)
    server.listen({ host, port, exclusive: true }, () => server.close(() => done(null)))
  })

const receiveOnce: Bind = (host, port) =>
  new Promise(done => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
    socket.once('error', error => socket.close(() => done(error)))
    socket.bind({ address: host, port, exclusive: true }, () => socket.close(() => done(null)))
  })
