/**
 * The Node kind. Clients can change labels, taints and the cordon, with `kubectl label`, `taint`, `cordon` and `drain`.
 */

import type { Node, State, Taint } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import { CLUSTER_OPERATOR, CLUSTER_VIEWER } from '../../../../../api/operations/operation.ts'
import { pressuresOf } from '../../../../../membership/metadata/pressure.ts'
import { AGE, NAME } from '../../../core/columns.ts'
import { notFound } from '../../../core/errors.ts'
import {
  type Column,
  changesOfRows,
  type Kind,
  type KubernetesDeps,
  kindNames,
  type WriteInput,
} from '../../../core/kind.ts'
import { defineRows, type KubernetesObject } from '../../../core/object.ts'
import { gitVersionOf } from '../../../core/version.ts'
import { transactional } from '../../../requests/transaction.ts'
import { attributeOf, effectOf } from '../../../selectors/node-labels.ts'
import { isUnschedulable, labelsOfNode, type NodeNotes, nodeObject } from './view.ts'

const NAMES = kindNames('v1', 'Node', { shortNames: ['no'], isNamespaced: false })
const NOTES_KIND = defineRows<NodeNotes>(NAMES.plural)

export const nodeKind = (deps: KubernetesDeps): Kind => {
  const { gateway, operations, members } = deps
  const objectsOf = (state: State, nodes: readonly Node[]): readonly KubernetesObject[] => {
    const inGossip = new Map(members().map(member => [member.id, member]))
    return nodes.map(node =>
      nodeObject(state, node, {
        notes: notesOf(state, node),
        pressures: pressuresOf(inGossip.get(node.id)),
        kubeletVersion: gitVersionOf(node.version),
      }),
    )
  }
  const objectOf = (state: State, node: Node): KubernetesObject => objectsOf(state, [node])[0]!

  /** Writes only the fields that differ from the current node. */
  const change = async ({ request, document, before }: WriteInput, node: Node): Promise<void> => {
    const { metadata, spec } = document
    const labels = changedLabels(labelsOfNode(node), metadata.labels ?? {})
    const { unschedulable = false, taints: sent = [] } = (spec ?? {}) as NodeSpec
    const taints = sent.filter(({ key }) => !DERIVED_TAINTS.has(key)).map(taintOf)
    const wasUnschedulable = isUnschedulable(node)
    const isChanged =
      Object.keys(labels).length > 0 ||
      JSON.stringify(taints) !== JSON.stringify(node.taints ?? []) ||
      unschedulable !== wasUnschedulable
    if (unschedulable !== wasUnschedulable && !unschedulable && !node.schedulable)
      await operations.nodes.activate.run(request, { name: node.id })
    if (isChanged)
      await operations.nodes.set.run(request, {
        name: node.id,
        labels,
        taints,
        ...(unschedulable === wasUnschedulable ? {} : { cordoned: unschedulable }),
      })
    const notes = { annotations: metadata.annotations, managedFields: metadata.managedFields }
    const known = { annotations: before?.metadata.annotations, managedFields: before?.metadata.managedFields }
    if (JSON.stringify(notes) === JSON.stringify(known)) return
    await operations.store(NOTES_KIND).put(request, { name: node.name, document: notes as NodeNotes })
  }

  const kind: Kind = {
    ...NAMES,
    access: { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
    columns: COLUMNS,
    list: state => objectsOf(state, listNodes(state)),
    get(state, _namespace, name) {
      const node = listNodes(state).find(other => other.name === name)
      return node === undefined ? null : objectOf(state, node)
    },
    changes: (state, entry) =>
      changesOfRows(entry, 'node', node => (node.state === 'left' ? null : objectOf(state, node))),
    async put(input) {
      const { name } = input.document.metadata
      const node = listNodes(gateway.state()).find(other => other.name === name)
      if (node === undefined) throw notFound(NAMES, name)
      if (!input.isDryRun) await change(input, node)
      return []
    },
    async remove({ request, object, isDryRun }) {
      if (!isDryRun)
        await operations.nodes.remove.run(request, { name: object.metadata.name, isForced: false })
    },
  }
  // Removing a node cannot be part of a transaction.
  return { ...transactional(deps, kind), remove: kind.remove! }
}

/** Taints that are derived from the node's cordon and liveness, and so are never stored. */
const DERIVED_TAINTS: ReadonlySet<string> = new Set([
  'node.kubernetes.io/unschedulable',
  'node.kubernetes.io/unreachable',
])

type NodeSpec = {
  readonly unschedulable?: boolean
  readonly taints?: readonly { readonly key: string; readonly value?: string; readonly effect: string }[]
}

const taintOf = ({ key, value = '', effect }: NonNullable<NodeSpec['taints']>[number]): Taint => ({
  key,
  value,
  effect: effectOf(effect) ?? 'no-schedule',
})

const listNodes = ({ nodes }: State): readonly Node[] =>
  [...nodes.values()].filter(({ state }) => state !== 'left')

const notesOf = (state: State, { name }: Node): NodeNotes => NOTES_KIND.read(state, name) ?? {}

/**
 * Returns the label changes, in which null removes a label. Changes to the built-in `node.*` attributes are ignored.
 */
const changedLabels = (
  before: Readonly<Record<string, string>>,
  after: Readonly<Record<string, string>>,
): Readonly<Record<string, string | null>> => {
  const set = Object.entries(after).filter(([key, value]) => before[key] !== value)
  const removed = Object.keys(before).filter(key => !Object.hasOwn(after, key))
  const changed = [...set, ...removed.map(key => [key, null] as const)]
  return Object.fromEntries(
    changed
      .map(([key, value]) => [attributeOf(key), value] as const)
      .filter(([attribute]) => !attribute.startsWith('node.')),
  )
}

const infoOf = ({ status }: KubernetesObject): JsonMap => (status as { readonly nodeInfo: JsonMap }).nodeInfo

const addressOf = ({ status }: KubernetesObject, type: string): string =>
  (status as { readonly addresses: readonly { type: string; address: string }[] }).addresses.find(
    address => address.type === type,
  )?.address ?? '<none>'

const ROLE = 'node-role.kubernetes.io/'

const COLUMNS: readonly Column[] = [
  NAME,
  {
    name: 'Status',
    cell({ spec, status }) {
      const conditions = (status as { readonly conditions: readonly { type: string; status: string }[] })
        .conditions
      const isReady = conditions.some(({ type, status: is }) => type === 'Ready' && is === 'True')
      return `${isReady ? 'Ready' : 'NotReady'}${(spec as NodeSpec).unschedulable ? ',SchedulingDisabled' : ''}`
    },
  },
  {
    name: 'Roles',
    cell({ metadata: { labels = {} } }) {
      const roles = Object.keys(labels).flatMap(key => (key.startsWith(ROLE) ? [key.slice(ROLE.length)] : []))
      return roles.sort().join(',') || '<none>'
    },
  },
  AGE,
  { name: 'Version', cell: object => String(infoOf(object).kubeletVersion) },
  { name: 'Internal-IP', isWide: true, cell: object => addressOf(object, 'InternalIP') },
  { name: 'External-IP', isWide: true, cell: object => addressOf(object, 'ExternalIP') },
  { name: 'OS-Image', isWide: true, cell: object => String(infoOf(object).osImage || '<unknown>') },
  {
    name: 'Kernel-Version',
    isWide: true,
    cell: object => String(infoOf(object).kernelVersion || '<unknown>'),
  },
  { name: 'Container-Runtime', isWide: true, cell: object => String(infoOf(object).containerRuntimeVersion) },
]
