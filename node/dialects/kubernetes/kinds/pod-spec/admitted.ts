/** What the original server adds to each pod when it is created. Pods show it, and no document keeps it. Pure. */
import { isSame } from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { eachContainer } from './defaults.ts'

const WAIT_SECONDS = 300

const TOLERATIONS: readonly JsonMap[] = ['not-ready', 'unreachable'].map(taint => ({
  key: `node.kubernetes.io/${taint}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: WAIT_SECONDS,
}))

const tolerationsOf = (spec: JsonMap): readonly JsonMap[] => (spec.tolerations ?? []) as readonly JsonMap[]

/** Whether a pod says itself how long it stays on a node with this taint. */
const covers =
  ({ key: taint }: JsonMap) =>
  ({ key = '', effect = '' }: JsonMap): boolean =>
    (key === taint || key === '') && (effect === 'NoExecute' || effect === '')

const TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount'
/** The original server makes other letters for each pod. */
const TOKEN_VOLUME = 'kube-api-access-t7t2k'
const FROM_OTHER_SERVER = /^kube-api-access-[a-z0-9]{5}$/

const TOKEN_MOUNT: JsonMap = { name: TOKEN_VOLUME, mountPath: TOKEN_PATH, readOnly: true }

/** The files that `node/dialects/kubernetes/kinds/pod-spec/service-account.ts` makes. */
const TOKEN_FILES: JsonMap = {
  name: TOKEN_VOLUME,
  projected: {
    defaultMode: 0o644,
    sources: [
      { serviceAccountToken: { expirationSeconds: 3_607, path: 'token' } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
        },
      },
    ],
  },
}

type Named = readonly JsonMap[]

const mapsIn = (map: JsonMap, name: string): Named => (map[name] ?? []) as Named

const withToken = (spec: JsonMap): JsonMap => {
  const hasOwn = (container: JsonMap): boolean =>
    mapsIn(container, 'volumeMounts').some(({ mountPath }) => mountPath === TOKEN_PATH)
  if (spec.automountServiceAccountToken === false || mapsIn(spec, 'containers').every(hasOwn)) return spec
  const mounted = eachContainer(spec, container =>
    hasOwn(container)
      ? container
      : { ...container, volumeMounts: [...mapsIn(container, 'volumeMounts'), TOKEN_MOUNT] },
  )
  return { ...mounted, volumes: [...mapsIn(spec, 'volumes'), TOKEN_FILES] }
}

const withoutToken = (spec: JsonMap): JsonMap => {
  const without = (map: JsonMap, list: string): JsonMap => {
    const { [list]: _, ...others } = map
    const own = mapsIn(map, list).filter(({ name }) => !FROM_OTHER_SERVER.test(String(name)))
    return own.length === 0 ? others : { ...others, [list]: own }
  }
  return without(
    eachContainer(spec, container => without(container, 'volumeMounts')),
    'volumes',
  )
}

/** `spec`: of a pod. */
export const withAdmitted = (spec: JsonMap): JsonMap => {
  const own = tolerationsOf(spec)
  const added = TOLERATIONS.filter(toleration => !own.some(covers(toleration)))
  const tolerant = added.length === 0 ? spec : { ...spec, tolerations: [...own, ...added] }
  return withToken(tolerant)
}

/** The opposite: for a client that sends back what it has read. */
export const withoutAdmitted = (spec: JsonMap): JsonMap => {
  const { tolerations: _, ...others } = withoutToken(spec)
  const own = tolerationsOf(spec).filter(one => !TOLERATIONS.some(added => isSame(one as Json, added)))
  return own.length === 0 ? others : { ...others, tolerations: own }
}
