/**
 * What lets a program in a pod call the API of its node as it would call that of Kubernetes: the files and variables that its libraries look
 * for. The token ends with the pod, so it is never renewed.
 */
import {
  apiAddressOf,
  type ContainerSpec,
  hasHostCommands,
  inNamespace,
  namespaceOf,
  type State,
} from '../../../../scheduler/index.ts'
import { ownNameOf, type RunSource } from '../../../agent/assignments/assignments.ts'
import type { RunMount } from '../../../runtime/pod-sandbox.ts'
import type { ContainerRun } from '../../../runtime/runtime.ts'

const DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'
/** Programs may run as any user. The files are in memory, and only in the containers of this pod. */
const MODE = 0o444
const PORT = '443'
/** Each namespace has it. */
const USUAL = 'default'

/** `authority`: the certificate, as PEM. */
export type IssueCredentials = (claims: {
  readonly namespace: string
  readonly account: string
  readonly pod: { readonly name: string; readonly uid: string }
}) => { readonly token: string; readonly authority: string }

export type AccountSources = {
  readonly issueCredentials: IssueCredentials
  readonly state: () => Pick<State, 'objects' | 'cluster'>
}

type Access = { readonly env: ContainerRun['env']; readonly mounts: readonly RunMount[] }

const NONE: Access = { env: {}, mounts: [] }

/** Only where pods have addresses of their own: others don't reach the API. Commands of the host would see each other's files. */
export const accountAccess = (
  source: RunSource,
  { mounts = [] }: Pick<ContainerSpec, 'mounts'>,
  { state, issueCredentials }: AccountSources,
): Access => {
  const { node, template } = source
  const { cluster, objects } = state()
  const { serviceAccount: account, serviceAccountToken: isForced = false } = template
  if (account === undefined || !cluster?.network || node.network?.pods !== 'addresses') return NONE
  if (hasHostCommands(template)) return NONE
  const env = {
    KUBERNETES_SERVICE_HOST: apiAddressOf(cluster.network),
    KUBERNETES_SERVICE_PORT: PORT,
    KUBERNETES_SERVICE_PORT_HTTPS: PORT,
  }
  const namespace = namespaceOf(source.pod.workload)
  const row = objects.get(`serviceaccounts/${inNamespace(namespace, account)}`)
  const isWanted = isForced || !deniesTokens(row?.manifests?.kubernetes)
  if (!isWanted || mounts.some(({ path }) => path.replace(/\/$/, '') === DIRECTORY))
    return { env, mounts: [] }
  const pod = { name: ownNameOf(source), uid: source.pod.id }
  const { token, authority } = issueCredentials({ namespace, account, pod })
  const texts = { token, 'ca.crt': authority, namespace }
  const files = Object.entries(texts).map(([name, text]) => ({ name, bytes: Buffer.from(text), mode: MODE }))
  return { env, mounts: [{ path: DIRECTORY, readOnly: true, source: { type: 'files', files } }] }
}

/** Of a pod that begins. One that has run before may go on when its account was removed. Null: it is there. */
export const missingAccount = (
  { pod, template: { serviceAccount = USUAL } }: Pick<RunSource, 'pod' | 'template'>,
  { name }: Pick<ContainerSpec, 'name'>,
  { objects }: Pick<State, 'objects'>,
): string | null => {
  const hasRun = pod.containers.some(each => each.name === name && each.startedAtMs !== undefined)
  const row = `serviceaccounts/${inNamespace(namespaceOf(pod.workload), serviceAccount)}`
  return serviceAccount === USUAL || hasRun || objects.has(row) ? null : serviceAccount
}

/** `manifest`: of the account, as its client wrote it. */
const deniesTokens = (manifest = '{}'): boolean =>
  (JSON.parse(manifest) as { readonly automountServiceAccountToken?: boolean })
    .automountServiceAccountToken === false
