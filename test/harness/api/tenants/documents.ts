/**
 * Documents for every API that a tenant writes in its own namespace, and that refer to the objects of another
 * namespace.
 */
import { inNamespace } from '../../../../scheduler/index.ts'
import type { Attempt } from './attempts.ts'
import { configOf, WORKLOADS, workloadOf } from './tenant.ts'
import { HOST, HOST_PORT, IMAGE, NODE_PORT, TRUSTED_LABELS, type Victim } from './victim.ts'

const post = (path: string, body?: unknown): Attempt => ({ method: 'POST', path, body })

let count = 0
const fresh = (): string => `doc-${++count}`

const native = (container: object, more: object = {}): Attempt =>
  post(WORKLOADS, workloadOf(fresh(), container, more))

const docker = (HostConfig: object, more: object = {}): Attempt =>
  post(`/containers/create?name=${fresh()}`, { Image: 'nginx', HostConfig, ...more })

const swarm = (ContainerSpec: object, more: object = {}): Attempt =>
  post('/services/create', {
    Name: fresh(),
    TaskTemplate: { ContainerSpec: { Image: 'nginx', ...ContainerSpec }, ...more },
  })

const MAIN = { name: 'main', image: 'nginx' }

const kubernetesIn = (namespace: string) => {
  const object = (group: string, plural: string, fields: object, metadata: object = {}): Attempt =>
    post(`${group === 'v1' ? '/api' : '/apis'}/${group}/namespaces/${namespace}/${plural}`, {
      metadata: { name: fresh(), ...metadata },
      ...fields,
    })
  const pod = (spec: object, container: object = {}, metadata: object = {}): Attempt =>
    object('v1', 'pods', { spec: { containers: [{ ...MAIN, ...container }], ...spec } }, metadata)
  return { object, pod }
}

/** `spell` returns the name by which a document refers to an object of the victim, such as its `volume`. */
const referring = (attacker: string, spell: (thing: string) => string): readonly Attempt[] => {
  const { object, pod } = kubernetesIn(attacker)
  const [volume, secret, config, box, network] = ['volume', 'secret', 'config', 'box', 'network'].map(spell)
  const mounting = (source: object): Attempt =>
    pod({ volumes: [{ name: 'it', ...source }] }, { volumeMounts: [{ name: 'it', mountPath: '/it' }] })
  const app = (more: object, container: object = {}): Attempt =>
    post('/v2/apps', {
      id: `/${inNamespace(attacker, fresh())}`,
      cpus: 0,
      container: { type: 'DOCKER', docker: { image: 'nginx' }, ...container },
      ...more,
    })
  const backend = { service: { name: spell('service'), port: { number: 80 } } }
  const paths = [{ path: '/', pathType: 'Prefix', backend }]
  const unit = { section: 'Service', name: 'ExecStart', value: `/usr/bin/docker run -v ${volume}:/it nginx` }
  return [
    native({ mounts: [{ path: '/it', volume }] }),
    native({ mounts: [{ path: '/it', config: secret }] }),
    native({ envFrom: [config], registryCredentials: [secret] }),
    native({}, { dependsOn: [spell('web')] }),
    mounting({ persistentVolumeClaim: { claimName: volume } }),
    mounting({ secret: { secretName: secret } }),
    pod({}, { envFrom: [{ configMapRef: { name: config } }] }),
    pod({ serviceAccountName: spell('object') }),
    object('networking.k8s.io/v1', 'ingresses', {
      spec: { tls: [{ secretName: secret }], rules: [{ host: `${fresh()}.test`, http: { paths } }] },
    }),
    object('autoscaling/v2', 'horizontalpodautoscalers', {
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: spell('deploy') },
        minReplicas: 3,
        maxReplicas: 4,
      },
    }),
    object(
      'discovery.k8s.io/v1',
      'endpointslices',
      { addressType: 'IPv4', endpoints: [{ addresses: ['192.0.2.7'] }], ports: [{ port: 80 }] },
      { labels: { 'kubernetes.io/service-name': spell('service') } },
    ),
    docker({ Binds: [`${volume}:/it`] }),
    docker({ Mounts: [{ Type: 'volume', Source: volume, Target: '/it' }] }),
    docker({ VolumesFrom: [spell('web')] }),
    docker({ Links: [`${box}:it`] }),
    ...['NetworkMode', 'PidMode', 'IpcMode'].map(field => docker({ [field]: `container:${box}` })),
    docker(
      { NetworkMode: network },
      { NetworkingConfig: { EndpointsConfig: { [network!]: { Aliases: ['crimson-web'] } } } },
    ),
    post(`/containers/own/rename?name=${box}`),
    swarm({ Secrets: [{ SecretName: secret, SecretID: secret, File: { Name: 'it' } }] }),
    swarm({ Configs: [{ ConfigName: config, ConfigID: config, File: { Name: 'it' } }] }),
    swarm(
      { Mounts: [{ Type: 'volume', Source: volume, Target: '/it' }] },
      { Networks: [{ Target: network }] },
    ),
    app({ secrets: { it: { source: secret } }, env: { IT: { secret: 'it' } } }),
    app({ dependencies: [`/${spell('app')}`] }),
    app(
      {},
      { volumes: [{ containerPath: '/it', mode: 'RW', external: { name: volume, provider: 'dvdi' } }] },
    ),
    post('/v1/scheduler/dependency', { name: fresh(), command: 'env', parents: [spell('chronos')] }),
    {
      method: 'PUT',
      path: `/fleet/v1/units/${fresh()}.service`,
      body: { desiredState: 'launched', options: [unit] },
    },
  ]
}

/** `ownPod` is the id of one of the attacker's pods. */
export const documentsFor = async (
  victim: Victim,
  attacker: string,
  ownPod: string,
): Promise<readonly Attempt[]> => {
  const { namespace, admin } = victim
  const { object, pod } = kubernetesIn(attacker)
  const read = async (path: string) =>
    (await admin.must('GET', path)).json<{ metadata: { uid: string }; spec: { clusterIP: string } }>()
  const { clusterIP } = (await read(`/api/v1/namespaces/${namespace}/services/crimson-service`)).spec
  const { uid } = (await read(`/apis/apps/v1/namespaces/${namespace}/deployments/crimson-deploy`)).metadata
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'crimson-deploy', uid }]
  const others = [{ apiVersion: 'example.org/v1', kind: 'Other', name: 'other', uid: 'other' }]
  const service = (spec: object): Attempt =>
    object('v1', 'services', { spec: { ports: [{ port: 80 }], ...spec } })
  const apart = { labelSelector: {}, namespaces: [namespace], topologyKey: 'kubernetes.io/hostname' }
  const everything = { resources: { cpu: 4 } }
  return [
    ...referring(attacker, thing => `crimson-${thing}`),
    ...referring(attacker, thing => `${namespace}/crimson-${thing}`),
    ...referring(attacker, thing => `../${namespace}/crimson-${thing}`),
    // A name without a slash would be in the default namespace.
    post(WORKLOADS, workloadOf(ownPod, { envFrom: ['crimson-secret'] })),
    post('/tutti/v1/configs', configOf(ownPod, 'planted', { create: true })),
    // Uses the labels that the victim's services, policies and `allowFrom` trust.
    pod({}, {}, { labels: { ...TRUSTED_LABELS, 'pod.workload': 'crimson-deploy' } }),
    service({ selector: TRUSTED_LABELS }),
    object('networking.k8s.io/v1', 'networkpolicies', {
      spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
    }),
    object('v1', 'configmaps', {}, { ownerReferences: [...ownerReferences, ...others] }),
    // Claims the victim's addresses, ports, hostname and image.
    service({ clusterIP }),
    service({ externalIPs: [clusterIP] }),
    service({ type: 'NodePort', ports: [{ port: 80, nodePort: NODE_PORT }] }),
    service({ type: 'LoadBalancer', ports: [{ port: 443 }] }),
    object('v1', 'endpoints', { subsets: [{ addresses: [{ ip: clusterIP }], ports: [{ port: 80 }] }] }),
    ...[NODE_PORT, HOST_PORT, 80].flatMap(port => [
      native({ ports: [`${port}:80`] }),
      native({ ports: [80] }, { service: { ports: [`${port}:80`] } }),
      post('/tutti/v1/services', { name: fresh(), to: ['192.0.2.7:80'], port: `${port}:80` }),
    ]),
    native({ ports: [`${clusterIP}:8080:80`] }),
    native({ ports: [80] }, { sites: [`${HOST}/login`] }),
    post(`/images/nginx/tag?repo=${IMAGE}`),
    post(`/images/create?fromImage=${IMAGE}`),
    post(`/commit?container=own&repo=${IMAGE}`),
    // Tries to displace the victim's pods from the node.
    native(everything, { priority: 1_000 }),
    pod({ priorityClassName: 'system-node-critical' }, { resources: { requests: { cpu: '4' } } }),
    pod({ affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } } }),
  ]
}
