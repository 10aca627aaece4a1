/**
 * Legacy links (`docker run --link`): a container's links, and the extra names that they give to the linked containers.
 * Pure.
 */
import {
  bareName,
  inNamespace,
  isHostAddress,
  namespaceOf,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { conflict, type Failure, notFound } from '../../../diagnostics/errors.ts'
import { findContainer } from '../model/find.ts'
import { isPlain } from '../model/plain.ts'

type Link = { readonly alias: string; readonly workload: string }

/** Returns the links on the default bridge network. On a user-defined network, links are endpoint settings instead. */
export const linksOf = (workload: Pick<Workload, 'spec'>): readonly Link[] => {
  const { name, pod, networks = pod.networks } = workload.spec
  if (pod.hostAliases === undefined || networks !== undefined || !isPlain(workload)) return []
  return Object.entries(pod.hostAliases).flatMap(([alias, target]) =>
    isHostAddress(target) ? [] : [{ alias, workload: inNamespace(namespaceOf(name), target) }],
  )
}

/** Formats links as Docker does: `/db:/web/database`. */
export const formatLinks = (workload: Pick<Workload, 'spec'>): readonly string[] =>
  linksOf(workload).map(
    ({ alias, workload: target }) => `/${bareName(target)}:/${bareName(workload.spec.name)}/${alias}`,
  )

/** Returns the link names, such as `/web/database`, by the workload of the linked container. */
export const namesByLinks = ({
  workloads,
}: Pick<State, 'workloads'>): ReadonlyMap<string, readonly string[]> => {
  const names = new Map<string, string[]>()
  for (const row of workloads.values())
    for (const { alias, workload } of linksOf(row))
      names.set(workload, [...(names.get(workload) ?? []), `/${bareName(row.spec.name)}/${alias}`])
  return names
}

/** Returns the error for `docker rm --link`, which always fails. Throws if the parent container does not exist. */
export const unlinkError = (state: State, text: string, caller: Caller): Failure => {
  const [parent = '', alias] = text.replace(/^\//, '').split('/')
  const { pod } = findContainer(state, parent, caller)
  if (alias === undefined) return conflict('Conflict, cannot remove the default link name of the container')
  const workload = state.workloads.get(pod.workload)
  const isKnown = workload !== undefined && linksOf(workload).some(link => link.alias === alias)
  if (!isKnown) return notFound(`No such container: ${text}`)
  return conflict({
    message: `Cannot remove the link /${parent}/${alias}`,
    why: 'a container keeps its links as long as it exists',
    try: `docker rm ${parent}, and docker run without --link`,
  })
}
