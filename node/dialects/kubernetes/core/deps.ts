/** What the routes of Kubernetes' API need from the node. */
import type { DialectDeps } from '../../../api/dialect.ts'

export type KubernetesDeps = DialectDeps
