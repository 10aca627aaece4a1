/** The dependencies that the node injects into the Kubernetes API. */
import type { DialectDeps } from '../../../api/dialect.ts'

export type KubernetesDeps = DialectDeps
