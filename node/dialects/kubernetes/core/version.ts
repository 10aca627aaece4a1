/** The Kubernetes version whose published schemas this API follows. */
export const KUBERNETES_VERSION = '1.32.13'

/** The `gitVersion` that clients compare with their own version. Tutti's version is its build metadata. */
export const gitVersionOf = (tutti: string): string => `v${KUBERNETES_VERSION}+tutti.${tutti}`
