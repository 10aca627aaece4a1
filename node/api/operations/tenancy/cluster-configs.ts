/**
 * Protects the cluster's own configs and secrets: its ACME settings, its ACME account key, and the certificates that it
 * has ordered. Released versions store them in the namespace `default`, so access control hides them from callers that
 * are bound to that namespace.
 */
import { inNamespace, namespaceOf, type PodTemplate, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { ACCOUNT, ACME_CONFIG, secretNameOf } from '../../../acme/names.ts'
import { checkCaller } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { configReferencesOf } from './config-references.ts'

const NAMES: ReadonlySet<string> = new Set([ACME_CONFIG, ACCOUNT])
const CERTIFICATE_PREFIX = secretNameOf('')

/** `name` includes the namespace, and may have a suffix such as `:secret`. */
const isClusterConfig = (name: string): boolean =>
  !name.includes('/') && (name.startsWith(CERTIFICATE_PREFIX) || NAMES.has(name.replace(/:.*/, '')))

export const isConfigHiddenFrom = ({ namespace }: Pick<Caller, 'namespace'>, name: string): boolean =>
  namespace !== null && isClusterConfig(name)

/** `action` is a verb for the error message, such as `read`. Throws E_FORBIDDEN, whether or not the config exists. */
export const checkClusterConfig = (caller: Caller, action: string, name: string): void => {
  if (isClusterConfig(name))
    checkCaller(caller, `${action} ${name}, a name that is reserved for the cluster's own settings`, {
      role: 'viewer',
      scope: 'cluster',
    })
}

/** Returns the cluster's own configs that a workload's pods read. */
export const clusterConfigsOf = (workload: string, pod: PodTemplate): readonly string[] =>
  configReferencesOf(pod)
    .map(({ config }) => inNamespace(namespaceOf(workload), config))
    .filter(isClusterConfig)

type Sites = WorkloadSpec['sites']

/**
 * Checks access to the certificates and basic-auth secrets that sites use. `owner` is the workload or Ingress.
 * References in `before`, its current sites, are not checked again. Throws E_FORBIDDEN.
 */
export const checkCertificates = (
  caller: Caller,
  owner: string,
  sites: Sites = [],
  before: Sites = [],
): void => {
  checkSiteSecrets(caller, owner, sites, before)
  for (const { host, certificate } of sites)
    if (
      certificate !== undefined &&
      !before.some(site => site.host === host && site.certificate === certificate)
    )
      checkClusterConfig(caller, 'serve the certificate', inNamespace(namespaceOf(owner), certificate))
}

const secretsOf = (sites: Sites = []): readonly string[] =>
  sites.flatMap(({ rules = [] }) =>
    rules.flatMap(rule => (rule.type === 'basic-auth' ? (rule.secret?.name ?? []) : [])),
  )

/**
 * A secret that a site rule names requires the same permission as mounting it. Secrets in `before`, the current sites,
 * are not checked again. Throws E_FORBIDDEN.
 */
export const checkSiteSecrets = (caller: Caller, owner: string, sites: Sites, before: Sites): void => {
  for (const name of new Set(secretsOf(sites)).difference(new Set(secretsOf(before))))
    checkClusterConfig(caller, 'check passwords against', inNamespace(namespaceOf(owner), name))
}
