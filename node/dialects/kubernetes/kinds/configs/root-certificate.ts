/** The ConfigMap with the certificate of the cluster's authority, which every namespace has. */
import { type Cluster, memoized } from '../../../../../scheduler/index.ts'
import { clusterCaPem } from '../../../../ca/cluster-ca.ts'
import type { KubernetesDeps } from '../../core/deps.ts'
import type { Kind } from '../../core/kind.ts'
import { transactional } from '../../requests/transaction.ts'
import { withBuiltIn } from '../../stored/built-in.ts'
import { hasNamespace, isTerminating, namespaceNames } from '../cluster/namespaces.ts'

const NAME = 'kube-root-ca.crt'

/** Each certificate has another signature. */
const certificateOf = memoized((cluster: Cluster) => clusterCaPem(cluster))

export const withRootCertificate = (deps: KubernetesDeps, written: Kind): Kind => {
  const whole = withBuiltIn(
    deps,
    written,
    (state, asked) => {
      const { cluster } = state
      if (cluster === null || (asked !== null && !hasNamespace(state, asked))) return []
      return (asked === null ? namespaceNames(state) : [asked]).map(namespace => ({
        metadata: { name: NAME, namespace },
        identity: `${namespace} ${NAME}`,
        data: { 'ca.crt': certificateOf(cluster) },
      }))
    },
    (state, namespace) => !isTerminating(state, namespace),
  )
  return transactional(deps, whole)
}
