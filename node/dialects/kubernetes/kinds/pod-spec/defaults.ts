/** Applies Kubernetes' defaults to pods and pod templates. Pure. */
import { isMap, type Json, type JsonMap, mapItems, omitEmpty } from '../../../../api/manifests/json.ts'

const FILE_MODE = 0o644
const TOKEN_SECONDS = 3_600

export const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe']
export const HANDLERS = ['exec', 'httpGet', 'tcpSocket', 'grpc']

type Change = (value: JsonMap) => JsonMap

/**
 * Applies `change` to the field `name` if it is an object, or to each object in it if it is an array. Like the other
 * changes here, it copies nothing if the defaults are already there.
 */
export const within = (name: string, change: Change): Change => {
  const changeMap = (item: Json): Json => (isMap(item) ? change(item) : item)
  return value => {
    const inner = value[name]
    if (inner === undefined) return value
    const changed = Array.isArray(inner) ? mapItems(inner, changeMap) : changeMap(inner)
    return changed === inner ? value : { ...value, [name]: changed }
  }
}

/** Applies `change` to each container and init container of a pod spec. */
export const eachContainer = (spec: JsonMap, change: Change): JsonMap =>
  all(within('initContainers', change), within('containers', change))(spec)

const all =
  (...changes: readonly Change[]): Change =>
  value =>
    changes.reduce((before, change) => change(before), value)

/** Builds a function that applies defaults to the fields for which `isUnset` is true. */
const defaultsWhere =
  (isUnset: (value: Json | undefined) => boolean) =>
  (defaults: JsonMap): Change =>
  value => {
    let copy: Record<string, Json> | null = null
    for (const name in defaults) {
      if (!isUnset(value[name])) continue
      copy ??= { ...value }
      copy[name] = defaults[name]!
    }
    return copy ?? value
  }

/** Defaults the fields that are absent, null, empty or 0. */
const or = defaultsWhere(value => !value)
/** Defaults the fields that are absent or null. */
const unlessSet = defaultsWhere(value => value == null)

const fieldRef = within('fieldRef', or({ apiVersion: 'v1' }))
const resourceFieldRef = within('resourceFieldRef', or({ divisor: '0' }))
const httpGet = within('httpGet', or({ path: '/', scheme: 'HTTP' }))

const probe = all(
  or({ timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 }),
  httpGet,
  within('grpc', unlessSet({ service: '' })),
)

const isLatest = (image: string): boolean => {
  if (image.includes('@')) return false
  return (/:([^/:]+)$/.exec(image)?.[1] ?? 'latest') === 'latest'
}

const container: Change = all(
  value => or({ imagePullPolicy: isLatest(String(value.image ?? '')) ? 'Always' : 'IfNotPresent' })(value),
  or({ terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File' }),
  unlessSet({ resources: {} }),
  within('ports', or({ protocol: 'TCP' })),
  within('env', within('valueFrom', all(fieldRef, resourceFieldRef))),
  ...PROBES.map(name => within(name, probe)),
  within('lifecycle', all(within('postStart', httpGet), within('preStop', httpGet))),
)

const files = unlessSet({ defaultMode: FILE_MODE })
const podFiles = within('items', all(fieldRef, resourceFieldRef))

const volume: Change = all(
  value =>
    Object.entries(value).some(([name, source]) => name !== 'name' && source != null)
      ? value
      : { ...value, emptyDir: {} },
  within('configMap', files),
  within('secret', files),
  within('downwardAPI', all(files, podFiles)),
  within(
    'projected',
    all(
      files,
      within(
        'sources',
        all(
          within('downwardAPI', podFiles),
          within('serviceAccountToken', unlessSet({ expirationSeconds: TOKEN_SECONDS })),
        ),
      ),
    ),
  ),
  within('hostPath', unlessSet({ type: '' })),
  within('ephemeral', within('volumeClaimTemplate', within('spec', or({ volumeMode: 'Filesystem' })))),
)

/** Keeps `serviceAccountName` and its deprecated alias `serviceAccount` equal. */
const serviceAccount: Change = value => {
  const name = value.serviceAccountName || value.serviceAccount
  return name ? { ...value, serviceAccountName: name, serviceAccount: name } : value
}

const podSpec: Change = all(
  or({ dnsPolicy: 'ClusterFirst', restartPolicy: 'Always', schedulerName: 'default-scheduler' }),
  unlessSet({ securityContext: {}, terminationGracePeriodSeconds: 30 }),
  serviceAccount,
  within('containers', container),
  within('initContainers', container),
  within('ephemeralContainers', container),
  within('volumes', volume),
)

/** Defaults a pod template, an object with `metadata` and `spec`. */
export const templateWithDefaults: Change = all(
  template => ({
    ...template,
    metadata: { creationTimestamp: null, ...(template.metadata as JsonMap | undefined) },
  }),
  within('spec', podSpec),
)

const requestsOfLimits: Change = within('resources', resources =>
  isMap(resources.limits)
    ? { ...resources, requests: { ...resources.limits, ...(resources.requests as JsonMap) } }
    : resources,
)

/** With host networking, `hostPort` defaults to `containerPort`. */
const hostPorts: Change = within('ports', port => or(omitEmpty({ hostPort: port.containerPort }))(port))

/** Defaults a pod, which has more defaults than a template. */
export const podWithDefaults: Change = all(
  templateWithDefaults,
  within(
    'spec',
    all(
      unlessSet({ enableServiceLinks: true, priority: 0, preemptionPolicy: 'PreemptLowerPriority' }),
      or({ serviceAccountName: 'default', serviceAccount: 'default' }),
      spec => eachContainer(spec, requestsOfLimits),
      spec => (spec.hostNetwork === true ? eachContainer(spec, hostPorts) : spec),
    ),
  ),
)
