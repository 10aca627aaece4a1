/**
 * Finds the settings of apps, pods and jobs that Tutti does not support because of their value. The field tables cover
 * fields that are unsupported with any value. Routes reject the settings that protect something. Translations must not,
 * because they also read documents that earlier versions have stored. Pure.
 */
import {
  reviewSettings,
  type SettingsReview,
  sitesInLabels,
  type UnsupportedSetting,
} from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { mappingsOf, networkModeOf } from './ports.ts'

type Setting = readonly [name: string, setting: UnsupportedSetting]

const when = (isFound: boolean, name: string, setting: UnsupportedSetting): readonly Setting[] =>
  isFound ? [[name, setting]] : []

const NO_NETWORK = {
  refused: 'use host or bridge networking, and restrict access with allowFrom or a NetworkPolicy',
}
const NETWORK_MODES: readonly string[] = ['host', 'container', 'container/bridge']
const DOCKER_NETWORKS: readonly string[] = ['', 'HOST', 'BRIDGE', 'USER']
const IGNORED_PARAMETERS = new Map([
  ['label', 'use labels'],
  ['name', 'Tutti names its containers'],
  ['log-driver', 'read the output with tutti logs'],
  ['log-opt', 'read the output with tutti logs'],
])
/** Matches the files from which Mesos reads registry credentials. */
const REGISTRY_LOGIN = /\/(?:docker\.tar\.gz|\.dockercfg)$/
/** Matches the labels with which marathon-lb restricts access to an app. */
const PROXY_GUARD =
  /^HAPROXY_\d+_(?:AUTH|USERLIST_HEAD|\w{0,64}_WITH_AUTH\w*|(?:HTTP_|TCP_)?BACKEND_(?:NETWORK_ALLOWED_ACL|ACL_ALLOW_DENY))$/

const reviewNetworks = (document: DocumentReader): readonly Setting[] => {
  const networks = document.maps('networks')
  return [
    ...networks.flatMap((network, at) => {
      const mode = network.text('mode', 'container')
      return when(!NETWORK_MODES.includes(mode), `networks[${at}].mode "${mode}"`, NO_NETWORK)
    }),
    ...when(networks.length > 1, 'networks[1]', { warned: 'an app or pod joins only its first network' }),
  ]
}

/**
 * Tutti's proxy serves the sites in Tutti, Traefik and Caddy labels, and would bypass marathon-lb's access
 * restrictions.
 */
const reviewLabels = (document: DocumentReader): readonly Setting[] => {
  const labels = document.textMap('labels')
  const guards = Object.keys(labels).filter(name => PROXY_GUARD.test(name))
  if (guards.length === 0 || sitesInLabels(labels, 1).length === 0) return []
  const refused = 'other labels make Tutti serve this site itself, without the guard; remove one or the other'
  return guards.map(name => [`the label ${name}`, { refused }])
}

/**
 * Reviews the settings that apps and jobs share. `docker` is the object that has the image, and `path` is its path in
 * the document.
 */
const reviewContainer = (
  document: DocumentReader,
  docker: DocumentReader,
  path: string,
  user: string,
): readonly Setting[] => {
  const network = docker.text('network', '')
  const constraints = document.value('constraints') ?? []
  const uris = [...document.texts('uris'), ...document.maps('fetch').map(each => each.text('uri', ''))]
  return [
    ...when(!DOCKER_NETWORKS.includes(network.toUpperCase()), `${path}.network "${network}"`, NO_NETWORK),
    ...when(!Array.isArray(constraints), 'constraints of this form', { refused: 'use a list of lists' }),
    ...when(
      docker.has('image') && uris.some(uri => REGISTRY_LOGIN.test(uri)),
      'a registry login in a fetched file',
      {
        warned: 'use pullConfig with a secret, or docker login on the nodes',
      },
    ),
    ...docker.maps('parameters').flatMap(parameter => {
      const key = parameter.text('key')
      const warned = IGNORED_PARAMETERS.get(key)
      if (warned !== undefined) return [[`the parameter ${key}`, { warned }] as const]
      const isConflict = key === 'user' && user !== '' && parameter.text('value', '') !== user
      return when(isConflict, `the parameter user beside the user "${user}"`, {
        refused: 'set only one of them',
      })
    }),
    ...document
      .map('container')
      .maps('volumes')
      .flatMap((volume, at) => {
        const mode = volume.text('mode', 'RW')
        return when(!/^R[OW]$/i.test(mode), `container.volumes[${at}].mode "${mode}"`, {
          refused: 'use RO or RW',
        })
      }),
  ]
}

export const reviewApp = (document: Json): SettingsReview => {
  const app = new DocumentReader(document)
  const mappings = mappingsOf(app)
  const portLabels = [...app.maps('portDefinitions'), ...mappings].flatMap(port => port.map('labels').names())
  const isUnnamed = networkModeOf(app) === 'container' && !app.maps('networks')[0]?.text('name', '')
  return reviewSettings([
    ...reviewNetworks(app),
    ...reviewLabels(app),
    ...reviewContainer(app, app.map('container').map('docker'), 'container.docker', app.text('user', '')),
    ...when(isUnnamed && mappings.some(mapping => !mapping.has('hostPort')), 'leaving out hostPort', {
      warned: 'the port is open on the node too, unless the network has a name',
    }),
    // VIP labels define virtual IP addresses of the DC/OS load balancer.
    ...[...new Set(portLabels)].flatMap(label =>
      when(/^vip/i.test(label), `the label ${label} of a port`, {
        warned: 'other pods reach the app by its name (tutti services)',
      }),
    ),
  ])
}

export const reviewPod = (document: Json): SettingsReview => {
  const pod = new DocumentReader(document)
  const kinds = new Set(pod.maps('containers').map(container => container.map('image').has('id')))
  return reviewSettings([
    ...reviewNetworks(pod),
    ...reviewLabels(pod),
    ...when(kinds.size > 1, 'a pod with an image in only some of its containers', {
      refused: 'no node can run it; give an image to every container, or to none',
    }),
  ])
}

export const reviewJob = (document: Json): SettingsReview => {
  const job = new DocumentReader(document)
  return reviewSettings(reviewContainer(job, job.map('container'), 'container', job.text('runAsUser', '')))
}
