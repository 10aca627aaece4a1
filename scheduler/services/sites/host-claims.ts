/** The stored objects that tie a hostname to namespaces. Each is named after the hostname, and its label keys are the namespaces. */
import type { State } from '../../state/state.ts'

/** Names the namespace that took a free hostname, and is the optimistic lock for concurrent attempts. Sites of earlier versions have none. */
export const HOST_CLAIM = 'site-claim'
/** Names the further namespaces that an admin has admitted. */
export const HOST_SHARE = 'site-share'

/** Object names are limited in length and alphabet. Labels may hold any text as a host. */
export const hostObjectName = (host: string): string =>
  `host:${host.replace(/^\*/, '@').replace(/[^\w.@-]/g, ':')}`.slice(0, 253)

type Objects = Pick<State, 'objects'>

const namespacesIn = ({ objects }: Objects, kind: string, host: string): readonly string[] =>
  Object.keys(objects.get(`${kind}/${hostObjectName(host)}`)?.spec.labels ?? {})

export const claimantOf = (state: Objects, host: string): string | undefined =>
  namespacesIn(state, HOST_CLAIM, host)[0]

export const isHostSharedWith = (state: Objects, host: string, namespace: string): boolean =>
  namespacesIn(state, HOST_SHARE, host).includes(namespace)
