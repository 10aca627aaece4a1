/** What a pod needs to call the API: a token of its service account, and the certificate by which it knows the server. */
import type { Cluster } from '../../scheduler/index.ts'
import { type AccountClaims, signAccountToken, TOKEN_ISSUER } from './account-token.ts'
import { authorityPem } from './cluster-ca.ts'

/** The token ends with the pod, so it is never renewed. */
export const issuePodCredentials = (
  cluster: Cluster,
  claims: Pick<AccountClaims, 'namespace' | 'account' | 'pod'>,
  issuedAtMs: number,
): { readonly token: string; readonly authority: string } => ({
  token: signAccountToken(cluster, { ...claims, audiences: [TOKEN_ISSUER], issuedAtMs }),
  authority: authorityPem(cluster),
})
