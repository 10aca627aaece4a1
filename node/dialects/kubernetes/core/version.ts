/** The version of Kubernetes whose published documents this API follows. */
export const KUBERNETES_VERSION = '1.32.13'

/** What clients compare with their own version, with that of Tutti behind it. */
export const gitVersionOf = (tutti: string): string => `v${KUBERNETES_VERSION}+tutti.${tutti}`
