/**
 * Emulates the admission plugins that add default tolerations and the service account token volume to each pod. These
 * fields are added when a pod is rendered, and are never stored. Pure.
 */
import { isSame } from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { mapsOf } from '../../validation/rules.ts'
import { eachContainer } from './defaults.ts'

const TOLERATION_SECONDS = 300

const TOLERATIONS: readonly JsonMap[] = ['not-ready', 'unreachable'].map(taint => ({
  key: `node.kubernetes.io/${taint}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: TOLERATION_SECONDS,
}))

/** Whether a pod's own toleration already covers the taint of a default toleration. */
const covers =
  ({ key: taint }: JsonMap) =>
  ({ key = '', effect = '' }: JsonMap): boolean =>
    (key === taint || key === '') && (effect === 'NoExecute' || effect === '')

const TOKEN_PATH = '/var/run/secrets/kubernetes.io/serviceaccount'
/** Kubernetes generates a random suffix for each pod. Tutti uses a fixed one. */
const TOKEN_VOLUME = 'kube-api-access-t7t2k'
const TOKEN_VOLUME_NAME = /^kube-api-access-[a-z0-9]{5}$/

const TOKEN_MOUNT: JsonMap = { name: TOKEN_VOLUME, mountPath: TOKEN_PATH, readOnly: true }

/** Describes the files that service-account.ts mounts. */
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

const withToken = (spec: JsonMap): JsonMap => {
  const hasOwn = (container: JsonMap): boolean =>
    mapsOf(container, 'volumeMounts').some(({ mountPath }) => mountPath === TOKEN_PATH)
  if (spec.automountServiceAccountToken === false || mapsOf(spec, 'containers').every(hasOwn)) return spec
  const mounted = eachContainer(spec, container =>
    hasOwn(container)
      ? container
      : { ...container, volumeMounts: [...mapsOf(container, 'volumeMounts'), TOKEN_MOUNT] },
  )
  return { ...mounted, volumes: [...mapsOf(spec, 'volumes'), TOKEN_FILES] }
}

const withoutToken = (spec: JsonMap): JsonMap => {
  const without = (map: JsonMap, list: string): JsonMap => {
    const { [list]: _, ...others } = map
    const own = mapsOf(map, list).filter(({ name }) => !TOKEN_VOLUME_NAME.test(String(name)))
    return own.length === 0 ? others : { ...others, [list]: own }
  }
  return without(
    eachContainer(spec, container => without(container, 'volumeMounts')),
    'volumes',
  )
}

/** Adds the default tolerations and the token volume to a pod spec. */
export const withAdmitted = (spec: JsonMap): JsonMap => {
  const own = mapsOf(spec, 'tolerations')
  const added = TOLERATIONS.filter(toleration => !own.some(covers(toleration)))
  return withToken(added.length === 0 ? spec : { ...spec, tolerations: [...own, ...added] })
}

/** The inverse of `withAdmitted`, for a client that writes back a pod that it read. */
export const withoutAdmitted = (spec: JsonMap): JsonMap => {
  const { tolerations: _, ...others } = withoutToken(spec)
  const own = mapsOf(spec, 'tolerations').filter(
    one => !TOLERATIONS.some(added => isSame(one as Json, added)),
  )
  return own.length === 0 ? others : { ...others, tolerations: own }
}
