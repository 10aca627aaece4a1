/**
 * The read-only ControllerRevision kind: the pod template history of StatefulSets and DaemonSets, which
 * `kubectl rollout history` and `undo` read.
 */
import { namespaceOf, type State, type Workload } from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { VIEWER } from '../../../../api/operations/operation.ts'
import { changesBetween, type Kind, type KindFactory, kindNames } from '../../core/kind.ts'
import type { KubernetesObject, Metadata } from '../../core/object.ts'
import { timeOf, uidOf, versionOf } from '../../core/row-metadata.ts'
import { documentOf, type Revision, revisionsOf } from '../workloads/revisions.ts'
import { kindOfWorkload, workloadsOfKind } from '../workloads/workloads.ts'
import type { Controller } from './controller.ts'
import { DAEMON_SET } from './daemonsets/kind.ts'
import { referenceTo } from './render.ts'
import { STATEFUL_SET } from './statefulsets/kind.ts'
import { changedWorkloads } from './workload-kind.ts'

const OWNERS: readonly Controller[] = [STATEFUL_SET, DAEMON_SET]
const CHANGE_CAUSE = 'kubernetes.io/change-cause'

const revisionObject = (
  state: State,
  workload: Workload,
  controller: Controller,
  revision: Revision,
): KubernetesObject => {
  const document = documentOf(controller.translation, revision)
  const template = mapOf(document, 'spec', 'template')
  const cause = mapOf(document, 'metadata', 'annotations')[CHANGE_CAUSE]
  const metadata = {
    name: revision.name,
    namespace: namespaceOf(workload.spec.name),
    uid: uidOf(state, workload, `controllerrevisions ${revision.hash}`),
    resourceVersion: versionOf(workload),
    creationTimestamp: timeOf(revision.createdAtMs),
    labels: { ...mapOf(template, 'metadata', 'labels'), 'controller-revision-hash': revision.hash },
    ...(cause === undefined ? {} : { annotations: { [CHANGE_CAUSE]: cause } }),
    ownerReferences: [referenceTo(state, workload)!],
  } as JsonMap as Metadata
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata,
    // `kubectl rollout undo` applies `data` as a patch to roll back.
    data: { spec: { template: { ...template, $patch: 'replace' } } },
    revision: revision.number,
  }
}

const listForWorkload = (state: State, workload: Workload | null): readonly KubernetesObject[] => {
  const controller = workload && OWNERS.find(({ kind }) => kind === kindOfWorkload(workload))
  return controller
    ? revisionsOf(workload).map(revision => revisionObject(state, workload, controller, revision))
    : []
}

const listRevisions = (state: State, namespace: string | null): readonly KubernetesObject[] =>
  OWNERS.flatMap(({ kind }) => [...workloadsOfKind(state, kind, namespace)]).flatMap(workload =>
    listForWorkload(state, workload),
  )

const CONTROLLER_REVISION: Kind = {
  ...kindNames('apps/v1', 'ControllerRevision'),
  access: { read: VIEWER, write: VIEWER },
  columns: [
    {
      name: 'Controller',
      cell: ({ metadata }) =>
        (metadata.ownerReferences ?? []).map(({ kind, name }) => `${kind.toLowerCase()}.apps/${name}`).join(),
    },
    { name: 'Revision', cell: object => String(object.revision) },
  ],
  list: listRevisions,
  get: (state, namespace, name) =>
    listRevisions(state, namespace).find(({ metadata }) => metadata.name === name) ?? null,
  *changes(state, { changes }) {
    for (const { before, after } of changedWorkloads(changes)) {
      const names = (row: Workload | null): string =>
        (row === null ? [] : revisionsOf(row)).map(({ name, number }) => `${name} ${number}`).join()
      // Most workload changes only reflect pod status and leave the revisions unchanged.
      if (names(before) === names(after)) continue
      yield* changesBetween(listForWorkload(state, before), listForWorkload(state, after))
    }
  },
}

export const revisionKinds: KindFactory = () => [CONTROLLER_REVISION]
