/** Definitions of further kinds. There are none, but clients look for them when they don't know a kind. */
import { CLUSTER_OPERATOR, CLUSTER_VIEWER } from '../../../api/operations/operation.ts'
import { type KindFactory, kindNames } from '../core/kind.ts'

export const customKinds: KindFactory = () => [
  {
    ...kindNames('apiextensions.k8s.io/v1', 'CustomResourceDefinition', {
      shortNames: ['crd', 'crds'],
      categories: ['api-extensions'],
      isNamespaced: false,
    }),
    access: { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
    columns: [],
    list: () => [],
    get: () => null,
    changes: () => [],
  },
]
