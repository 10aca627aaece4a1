/**
 * The stored objects that assign a hostname to namespaces. Each object is named after the hostname, and its label keys
 * are the namespaces.
 */
import type { State } from '../../state/state.ts'

/**
 * The kind of object that records which namespace claimed a free hostname. It is also the optimistic lock for
 * concurrent claims. Sites (HTTP routes) from earlier versions have no claim.
 */
export const HOST_CLAIM = 'site-claim'
/** The kind of object that lists the further namespaces that an admin has allowed to use a hostname. */
export const HOST_SHARE = 'site-share'

/**
 * Encodes a host as an object name, which has a limited length and alphabet. A host from a proxy label can be any
 * string.
 */
export const hostObjectName = (host: string): string =>
  `host:${host.replace(/^\*/, '@').replace(/[^\w.@-]/g, ':')}`.slice(0, 253)

type Objects = Pick<State, 'objects'>

const namespacesIn = ({ objects }: Objects, kind: string, host: string): readonly string[] =>
  Object.keys(objects.get(`${kind}/${hostObjectName(host)}`)?.spec.labels ?? {})

export const claimantOf = (state: Objects, host: string): string | undefined =>
  namespacesIn(state, HOST_CLAIM, host)[0]

export const isHostSharedWith = (state: Objects, host: string, namespace: string): boolean =>
  namespacesIn(state, HOST_SHARE, host).includes(namespace)
