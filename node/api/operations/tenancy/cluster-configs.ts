/**
 * The cluster's own configs and secrets: the settings of its ACME authority, its account key, and the certificates that it has ordered. Released
 * versions store them in the namespace `default`, so access control keeps them from the callers that are bound to that namespace.
 */
import { inNamespace, namespaceOf, type PodTemplate, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { ACCOUNT, ACME_CONFIG, secretNameOf } from '../../../acme/names.ts'
import { checkCaller } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { configReferencesOf } from './config-references.ts'

const NAMES: ReadonlySet<string> = new Set([ACME_CONFIG, ACCOUNT])
const CERTIFICATE_PREFIX = secretNameOf('')

/** `name`: with its namespace, and with or without a suffix such as `:secret`. */
const isClusterConfig = (name: string): boolean =>
  !name.includes('/') && (name.startsWith(CERTIFICATE_PREFIX) || NAMES.has(name.replace(/:.*/, '')))

export const isConfigHiddenFrom = ({ namespace }: Pick<Caller, 'namespace'>, name: string): boolean =>
  namespace !== null && isClusterConfig(name)

/** `action`: `read`, `mount`. Throws E_FORBIDDEN, whether or not the config exists. */
export const checkClusterConfig = (caller: Caller, action: string, name: string): void => {
  if (isClusterConfig(name))
    checkCaller(caller, `${action} ${name}, a name that is reserved for the cluster's own settings`, {
      role: 'viewer',
      scope: 'cluster',
    })
}

/** Those that the pods of a workload read. */
export const clusterConfigsOf = (workload: string, pod: PodTemplate): readonly string[] =>
  configReferencesOf(pod)
    .map(({ config }) => inNamespace(namespaceOf(workload), config))
    .filter(isClusterConfig)

type Sites = WorkloadSpec['sites']

/** Also checks the secrets of rules. `owner`: the workload or Ingress. `before`: its present sites, which stay as they are. Throws E_FORBIDDEN. */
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

/** A secret that a rule names takes the permission to mount it. `before`: as above. Throws E_FORBIDDEN. */
export const checkSiteSecrets = (caller: Caller, owner: string, sites: Sites, before: Sites): void => {
  for (const name of new Set(secretsOf(sites)).difference(new Set(secretsOf(before))))
    checkClusterConfig(caller, 'check passwords against', inNamespace(namespaceOf(owner), name))
}
