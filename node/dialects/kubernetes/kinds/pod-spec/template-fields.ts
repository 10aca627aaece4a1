/**
 * The field table of a pod template, by path relative to the template. Each field maps to the workload fields that it
 * sets, or is only stored in the manifest (`stored`), set by the server (`output`), ignored with a warning (`warned`)
 * or rejected (`refused`). `unless` names a value that is accepted silently.
 */
import type { Field } from '../../../../api/manifests/fields.ts'
import { below } from './metadata-fields.ts'

type Rows = Readonly<Record<string, Field>>

const probe = (name: string, own: 'health' | 'readiness' | 'startup'): Rows => {
  const path = `pod.containers[].${own}` as const
  return below<Field>(`${name}.`, {
    exec: path,
    tcpSocket: path,
    'tcpSocket.host': { refused: 'Tutti probes the pod itself' },
    grpc: path,
    httpGet: path,
    'httpGet.host': { refused: 'Tutti probes the pod itself' },
    initialDelaySeconds: `${path}.initialDelayMs`,
    timeoutSeconds: `${path}.timeoutMs`,
    periodSeconds: `${path}.intervalMs`,
    successThreshold: `${path}.successThreshold`,
    failureThreshold: `${path}.threshold`,
    terminationGracePeriodSeconds: { warned: 'containers have the grace period of their pod' },
  })
}

const SOCKET_HOOK = { refused: 'use exec or httpGet' } as const

const WRITABLE_SUBMOUNTS = 'mounts below the path may be writable'

const CONTAINER: Rows = {
  name: 'pod.containers[].name',
  image: 'pod.containers[].image',
  command: 'pod.containers[].entrypoint',
  args: 'pod.containers[].command',
  workingDir: 'pod.containers[].workingDir',
  ports: 'pod.containers[].ports',
  env: ['pod.containers[].env', 'pod.containers[].envFrom', 'pod.containers[].expandVariables'],
  'env[].valueFrom.fileKeyRef': { refused: 'use a ConfigMap' },
  envFrom: 'pod.containers[].envFrom',
  'resources.requests': 'pod.containers[].resources',
  'resources.requests.ephemeral-storage': { warned: 'disk space is not reserved for pods' },
  'resources.limits': 'pod.containers[].limits',
  'resources.limits.ephemeral-storage': { warned: 'the disk usage of pods is not limited' },
  'resources.claims': { refused: 'select nodes by label, and mount their devices with a hostPath' },
  // Nodes resize a container in place whenever they can, regardless of this policy.
  resizePolicy: 'stored',
  volumeMounts: 'pod.containers[].mounts',
  'volumeMounts[].subPathExpr': { refused: 'use subPath' },
  'volumeMounts[].recursiveReadOnly': {
    classify: mode => {
      if (mode === 'Enabled') return { refused: `${WRITABLE_SUBMOUNTS}; use IfPossible` }
      return mode === 'IfPossible' ? { warned: WRITABLE_SUBMOUNTS } : null
    },
  },
  volumeDevices: { refused: 'use volumeMounts' },
  ...probe('livenessProbe', 'health'),
  ...probe('readinessProbe', 'readiness'),
  ...probe('startupProbe', 'startup'),
  'lifecycle.postStart': 'pod.containers[].hooks.postStart',
  'lifecycle.postStart.tcpSocket': SOCKET_HOOK,
  'lifecycle.preStop': 'pod.containers[].hooks.preStop',
  'lifecycle.preStop.tcpSocket': SOCKET_HOOK,
  terminationMessagePath: 'stored',
  terminationMessagePolicy: 'stored',
  imagePullPolicy: 'pod.containers[].pullPolicy',
  'securityContext.capabilities.add': 'pod.containers[].security.capAdd',
  'securityContext.capabilities.drop': 'pod.containers[].security.capDrop',
  'securityContext.privileged': 'pod.containers[].security.privileged',
  'securityContext.allowPrivilegeEscalation': 'pod.containers[].security.allowPrivilegeEscalation',
  'securityContext.readOnlyRootFilesystem': 'pod.containers[].security.readOnlyRootFilesystem',
  'securityContext.runAsUser': 'pod.containers[].user',
  'securityContext.runAsGroup': 'pod.containers[].user',
  'securityContext.runAsNonRoot': 'pod.containers[].security.runAsNonRoot',
  'securityContext.seLinuxOptions': 'pod.containers[].security.profiles',
  'securityContext.seccompProfile': 'pod.containers[].security.profiles',
  'securityContext.appArmorProfile': 'pod.containers[].security.profiles',
  'securityContext.procMount': { refused: 'containers always get the default /proc', unless: 'Default' },
  'securityContext.windowsOptions': 'stored',
  stdin: 'pod.containers[].stdin',
  stdinOnce: 'pod.containers[].stdin',
  tty: 'pod.containers[].tty',
  restartPolicyRules: { warned: 'the restartPolicy of the pod applies' },
}

const NO_DRIVER = {
  refused: 'use a PersistentVolumeClaim, or a hostPath where nodes have it mounted',
} as const
/** Volume types for which Tutti has no driver. */
const OTHER_VOLUMES =
  'csi iscsi fc rbd cephfs glusterfs gitRepo flexVolume awsElasticBlockStore azureDisk azureFile gcePersistentDisk cinder vsphereVolume flocker quobyte photonPersistentDisk portworxVolume scaleIO storageos'.split(
    ' ',
  )

const VOLUME: Rows = {
  name: 'pod.containers[].mounts',
  emptyDir: 'pod.containers[].mounts',
  hostPath: 'pod.containers[].mounts',
  configMap: 'pod.containers[].mounts',
  secret: 'pod.containers[].mounts',
  downwardAPI: 'pod.containers[].mounts',
  projected: 'pod.containers[].mounts',
  persistentVolumeClaim: 'pod.containers[].mounts',
  ephemeral: 'pod.containers[].mounts',
  nfs: 'pod.containers[].mounts',
  image: { refused: 'copy the files in an init container' },
  ...Object.fromEntries(OTHER_VOLUMES.map(name => [name, NO_DRIVER])),
}

const POD_SECURITY: Rows = {
  runAsUser: 'pod.containers[].user',
  runAsGroup: 'pod.containers[].user',
  runAsNonRoot: 'pod.containers[].security.runAsNonRoot',
  supplementalGroups: 'pod.containers[].groups',
  supplementalGroupsPolicy: {
    refused: "engines add the groups of the image's user; use Merge",
    unless: 'Merge',
  },
  fsGroup: 'pod.containers[].groups',
  fsGroupChangePolicy: 'stored',
  seLinuxOptions: 'pod.containers[].security.profiles',
  seLinuxChangePolicy: 'stored',
  seccompProfile: 'pod.containers[].security.profiles',
  appArmorProfile: 'pod.containers[].security.profiles',
  sysctls: 'pod.sysctls',
  windowsOptions: 'stored',
}

export const TEMPLATE_FIELDS: Rows = {
  'metadata.labels': 'pod.labels',
  'metadata.annotations': 'pod.templateMark',
  'metadata.creationTimestamp': 'output',
  // Other template metadata, such as `name`, has no effect.
  'metadata.*': 'stored',
  ...below('spec.containers[].', CONTAINER),
  'spec.containers[].restartPolicy': { warned: 'the restartPolicy of the pod applies' },
  ...below('spec.initContainers[].', CONTAINER),
  'spec.initContainers[].restartPolicy': 'pod.containers[].role',
  'spec.ephemeralContainers': { refused: 'kubectl debug adds them to a running pod' },
  ...below('spec.volumes[].', VOLUME),
  ...below('spec.securityContext.', POD_SECURITY),
  'spec.restartPolicy': 'restart.policy',
  'spec.terminationGracePeriodSeconds': 'pod.stopGraceMs',
  'spec.activeDeadlineSeconds': 'pod.activeDeadlineMs',
  'spec.nodeSelector': 'place.constraints',
  'spec.nodeName': 'place.constraints',
  // The image's platform already determines which nodes can run it.
  'spec.os': 'stored',
  'spec.affinity.nodeAffinity': ['place.constraints', 'place.anyOf'],
  'spec.affinity.podAffinity': 'place.podAffinity',
  'spec.affinity.podAntiAffinity': 'place.podAffinity',
  'spec.topologySpreadConstraints': 'place.podAffinity',
  'spec.tolerations': ['place.tolerations', 'unreachable.replaceAfterMs'],
  'spec.priority': 'priority',
  // The class is resolved to `priority` before translation.
  'spec.priorityClassName': 'stored',
  'spec.preemptionPolicy': {
    warned: 'pods can always preempt pods of lower priority',
    unless: 'PreemptLowerPriority',
  },
  'spec.hostNetwork': 'pod.hostNamespaces',
  'spec.hostPID': 'pod.hostNamespaces',
  'spec.hostIPC': 'pod.hostNamespaces',
  'spec.hostUsers': {
    classify: isShared =>
      isShared === false
        ? { refused: 'pods have no user namespace of their own; remove it, and set runAsUser' }
        : null,
  },
  'spec.shareProcessNamespace': 'pod.sharedPidNamespace',
  'spec.hostname': 'pod.hostname',
  'spec.subdomain': 'pod.subdomain',
  'spec.setHostnameAsFQDN': 'pod.fullHostname',
  'spec.hostAliases': 'pod.hostAliases',
  'spec.dnsPolicy': 'stored',
  'spec.dnsConfig': 'pod.dns',
  'spec.imagePullSecrets': 'pod.containers[].registryCredentials',
  'spec.runtimeClassName': { refused: 'a node has one runtime for images' },
  'spec.schedulingGates': { refused: 'scale the workload when its pods may start' },
  'spec.serviceAccountName': 'pod.serviceAccount',
  // A deprecated alias of `serviceAccountName`.
  'spec.serviceAccount': 'stored',
  'spec.automountServiceAccountToken': ['pod.serviceAccount', 'pod.serviceAccountToken'],
  'spec.enableServiceLinks': 'pod.serviceVariables',
  'spec.overhead': 'stored',
  'spec.readinessGates': { warned: 'probes decide whether a pod is ready' },
  'spec.resources': { warned: 'set resources on each container' },
  'spec.schedulerName': { refused: 'Tutti has one scheduler', unless: 'default-scheduler' },
  'spec.resourceClaims': { refused: 'select nodes by label, and mount their devices with a hostPath' },
}
