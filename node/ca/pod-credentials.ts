/**
 * Issues the credentials with which a pod calls the API: a service account token, and the CA certificate for verifying
 * the server.
 */
import type { Cluster } from '../../scheduler/index.ts'
import { type AccountClaims, signAccountToken, TOKEN_ISSUER } from './account-token.ts'
import { clusterCaPem } from './cluster-ca.ts'

/** The token is valid for the pod's lifetime, so it is never rotated. */
export const issuePodCredentials = (
  cluster: Cluster,
  claims: Pick<AccountClaims, 'namespace' | 'account' | 'pod'>,
  issuedAtMs: number,
): { readonly token: string; readonly authority: string } => ({
  token: signAccountToken(cluster, { ...claims, audiences: [TOKEN_ISSUER], issuedAtMs }),
  authority: clusterCaPem(cluster),
})
