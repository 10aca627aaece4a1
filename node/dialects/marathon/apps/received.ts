/** An app as Marathon stores it: without fields of old versions, and with a strategy that fits its volumes. Pure. */
import {
  isMap,
  isUnset,
  type Json,
  type JsonMap,
  listOf,
  mapOf,
  omitEmpty,
} from '../../../api/manifests/json.ts'

/** What a client sends. Defaults of other fields come later. */
export const receivedApp = (app: JsonMap): JsonMap => {
  const { ipAddress, ...rest } = app
  const present = isMap(ipAddress) ? withoutAddress(rest, ipAddress) : app
  const usual = usualStrategy(present)
  if (usual === null) return present
  // Marathon never replaces an instance with a persistent volume while its node is unreachable.
  const isResident = listOf(mapOf(present.container).volumes).some(volume => isMap(mapOf(volume).persistent))
  return {
    ...present,
    upgradeStrategy: { ...usual, ...mapOf(present.upgradeStrategy) },
    ...(isResident ? { unreachableStrategy: present.unreachableStrategy ?? 'disabled' } : {}),
  }
}

export const isSingleInstance = (labels: Readonly<Record<string, Json>>): boolean =>
  /^true$/i.test(String(labels.MARATHON_SINGLE_INSTANCE_APP ?? ''))

/** Two pods may not have the same volume at the same time. Null: the app has the usual strategy. */
const usualStrategy = (app: JsonMap): JsonMap | null => {
  if (isSingleInstance(mapOf(app.labels))) return { minimumHealthCapacity: 0, maximumOverCapacity: 0 }
  const hasVolumes = listOf(mapOf(app.container).volumes).some(volume => {
    const { persistent, external } = mapOf(volume)
    return isMap(persistent) || isMap(external)
  })
  return hasVolumes ? { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } : null
}

/** `ipAddress` was the field for networks, and had the ports of an app that maps none. */
const withoutAddress = (app: JsonMap, address: JsonMap): JsonMap => {
  const { networkName = null, labels = null, groups = null, discovery } = address
  if (isUnset(address) && app.networks) return app
  const container = mapOf(app.container)
  const { network: _, ...docker } = mapOf(container.docker)
  const ports = listOf(mapOf(discovery).ports).map(port => {
    const { number = 0, ...fields } = mapOf(port)
    return { containerPort: number, ...fields }
  })
  const hasMappings = container.portMappings || docker.portMappings
  const whole: JsonMap = {
    ...container,
    ...(Object.keys(docker).length === 0 ? {} : { docker }),
    ...(ports.length === 0 || hasMappings ? {} : { portMappings: ports }),
  }
  return {
    ...app,
    ...(Object.keys(whole).length === 0 ? {} : { container: whole }),
    networks: [{ mode: 'container', ...omitEmpty<Json>({ name: networkName, labels }) }],
    // There is no equal, which the table of fields says.
    ...(isUnset(groups) ? {} : { ipAddress: { groups } }),
  }
}
