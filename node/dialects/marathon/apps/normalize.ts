/**
 * Normalizes an app as Marathon does before storing it: converts deprecated fields, and picks an upgrade strategy that
 * suits its volumes. Pure.
 */
import {
  isMap,
  isUnset,
  type Json,
  type JsonMap,
  listOf,
  mapOf,
  omitEmpty,
} from '../../../api/manifests/json.ts'

/** Normalizes the app that a client sent. `withDefaults` adds the other defaults later. */
export const normalizeApp = (app: JsonMap): JsonMap => {
  const { ipAddress, ...rest } = app
  const normalized = isMap(ipAddress) ? convertIpAddress(rest, ipAddress) : app
  const strategy = defaultStrategy(normalized)
  if (strategy === null) return normalized
  // Marathon never replaces an instance with a persistent volume while its node is unreachable.
  const isResident = listOf(mapOf(normalized.container).volumes).some(volume =>
    isMap(mapOf(volume).persistent),
  )
  return {
    ...normalized,
    upgradeStrategy: { ...strategy, ...mapOf(normalized.upgradeStrategy) },
    ...(isResident ? { unreachableStrategy: normalized.unreachableStrategy ?? 'disabled' } : {}),
  }
}

export const isSingleInstance = (labels: Readonly<Record<string, Json>>): boolean =>
  /^true$/i.test(String(labels.MARATHON_SINGLE_INSTANCE_APP ?? ''))

/**
 * The default upgrade strategy of a single-instance app, or of an app with volumes, which two pods must not use at
 * once. Null for other apps.
 */
const defaultStrategy = (app: JsonMap): JsonMap | null => {
  if (isSingleInstance(mapOf(app.labels))) return { minimumHealthCapacity: 0, maximumOverCapacity: 0 }
  const hasVolumes = listOf(mapOf(app.container).volumes).some(volume => {
    const { persistent, external } = mapOf(volume)
    return isMap(persistent) || isMap(external)
  })
  return hasVolumes ? { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } : null
}

/**
 * Converts the deprecated `ipAddress` into `networks`. Its discovery ports become port mappings if the app has none.
 */
const convertIpAddress = (app: JsonMap, address: JsonMap): JsonMap => {
  const { networkName = null, labels = null, groups = null, discovery } = address
  if (isUnset(address) && app.networks) return app
  const container = mapOf(app.container)
  const { network: _, ...docker } = mapOf(container.docker)
  const ports = listOf(mapOf(discovery).ports).map(port => {
    const { number = 0, ...fields } = mapOf(port)
    return { containerPort: number, ...fields }
  })
  const hasMappings = container.portMappings || docker.portMappings
  const converted: JsonMap = {
    ...container,
    ...(Object.keys(docker).length === 0 ? {} : { docker }),
    ...(ports.length === 0 || hasMappings ? {} : { portMappings: ports }),
  }
  return {
    ...app,
    ...(Object.keys(converted).length === 0 ? {} : { container: converted }),
    networks: [{ mode: 'container', ...omitEmpty<Json>({ name: networkName, labels }) }],
    // `groups` has no equivalent. It is kept so that the field table rejects it.
    ...(isUnset(groups) ? {} : { ipAddress: { groups } }),
  }
}
