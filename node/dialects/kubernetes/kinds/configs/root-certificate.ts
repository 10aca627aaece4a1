/** The `kube-root-ca.crt` ConfigMap, which publishes the cluster's CA certificate in every namespace. */
import { type Cluster, memoized } from '../../../../../scheduler/index.ts'
import { clusterCaPem } from '../../../../ca/cluster-ca.ts'
import type { Kind, KubernetesDeps } from '../../core/kind.ts'
import { transactional } from '../../requests/transaction.ts'
import { withBuiltIn } from '../../stored/built-in.ts'
import { hasNamespace, isTerminating, namespaceNames } from '../cluster/namespaces.ts'

const NAME = 'kube-root-ca.crt'

/** Memoized, because the certificate gets another signature each time that it is generated. */
const certificateOf = memoized((cluster: Cluster) => clusterCaPem(cluster))

export const withRootCertificate = (deps: KubernetesDeps, written: Kind): Kind => {
  const whole = withBuiltIn(
    deps,
    written,
    (state, target) => {
      const { cluster } = state
      if (cluster === null || (target !== null && !hasNamespace(state, target))) return []
      return (target === null ? namespaceNames(state) : [target]).map(namespace => ({
        metadata: { name: NAME, namespace },
        identity: `${namespace} ${NAME}`,
        data: { 'ca.crt': certificateOf(cluster) },
      }))
    },
    (state, namespace) => !isTerminating(state, namespace),
  )
  return transactional(deps, whole)
}
