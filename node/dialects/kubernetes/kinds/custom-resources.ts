/**
 * The CustomResourceDefinition kind, which is always empty. Clients list it when they meet a kind that they do not
 * know.
 */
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
