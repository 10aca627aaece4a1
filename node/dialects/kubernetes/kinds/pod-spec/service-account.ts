/**
 * In-cluster API access: the service account files and environment variables that Kubernetes client libraries read. The token is valid for
 * the lifetime of the pod, so it is never renewed.
 */
import {
  apiAddressOf,
  defineKind,
  hasHostCommands,
  inNamespace,
  namespaceOf,
  type State,
} from '../../../../../scheduler/index.ts'
import { ownNameOf, type RunSource } from '../../../../agent/assignments/assignments.ts'
import type { PodHooks } from '../../../../agent/assignments/pod-hooks.ts'

const DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'
/** World-readable, because containers may run as any user. The files are in memory, and mounted only in this pod. */
const MODE = 0o444
const PORT = '443'
/** The service account that exists implicitly in every namespace. */
const DEFAULT_ACCOUNT = 'default'

/** Issues a pod's token. `authority` is the CA certificate in PEM format. */
export type IssueCredentials = (claims: {
  readonly namespace: string
  readonly account: string
  readonly pod: { readonly name: string; readonly uid: string }
}) => { readonly token: string; readonly authority: string }

/** Requires a pod address, without which a pod cannot reach the API. Host commands get no account: they could read each other's files. */
const findAccess = (
  { node, template }: RunSource,
  { cluster }: State,
): { readonly account: string; readonly apiAddress: string } | null => {
  const { serviceAccount: account } = template
  if (account === undefined || !cluster?.network || node.network?.pods !== 'addresses') return null
  return hasHostCommands(template) ? null : { account, apiAddress: apiAddressOf(cluster.network) }
}

const ACCOUNT_KIND = defineKind<{ readonly automountServiceAccountToken?: boolean }>(
  'serviceaccounts',
  'kubernetes',
)

const accountName = ({ pod }: RunSource, account: string): string =>
  inNamespace(namespaceOf(pod.workload), account)

export const serviceAccountHooks = (
  issueCredentials: IssueCredentials,
): Required<Omit<PodHooks, 'imageCheckTimes'>> => ({
  variables(source, _spec, state) {
    const host = findAccess(source, state)?.apiAddress
    if (host === undefined) return {}
    return {
      KUBERNETES_SERVICE_HOST: host,
      KUBERNETES_SERVICE_PORT: PORT,
      KUBERNETES_SERVICE_PORT_HTTPS: PORT,
    }
  },
  mounts(source, { mounts = [] }, state) {
    const account = findAccess(source, state)?.account
    if (account === undefined) return []
    const { automountServiceAccountToken } = ACCOUNT_KIND.read(state, accountName(source, account)) ?? {}
    const isMounted = source.template.serviceAccountToken || automountServiceAccountToken !== false
    if (!isMounted || mounts.some(({ path }) => path.replace(/\/$/, '') === DIRECTORY)) return []
    const namespace = namespaceOf(source.pod.workload)
    const pod = { name: ownNameOf(source), uid: source.pod.id }
    const { token, authority } = issueCredentials({ namespace, account, pod })
    const texts = { token, 'ca.crt': authority, namespace }
    const files = Object.entries(texts).map(([name, text]) => ({
      name,
      bytes: Buffer.from(text),
      mode: MODE,
    }))
    return [{ path: DIRECTORY, readOnly: true, source: { type: 'files', files } }]
  },
  /** Only a container's first start requires the account. It may restart after the account was deleted. */
  findMissing(source, { name }, { objects }) {
    const { serviceAccount: account = DEFAULT_ACCOUNT } = source.template
    const hasRun = source.pod.containers.some(each => each.name === name && each.startedAtMs !== undefined)
    const mayStart =
      account === DEFAULT_ACCOUNT || hasRun || objects.has(ACCOUNT_KIND.key(accountName(source, account)))
    return mayStart ? null : `there is no service account "${account}"`
  },
})
