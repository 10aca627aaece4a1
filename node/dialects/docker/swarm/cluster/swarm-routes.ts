/**
 * `docker swarm`. Every Tutti node is always in a swarm, and `init` succeeds as a no-op, so that scripts that begin
 * with it continue.
 */
import { ENDED_KEPT_PER_SLOT } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { checkFields, fieldTable } from '../../../../api/manifests/fields.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { checkCaller } from '../../../../api/requests/access.ts'
import { empty, json } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { type Route, route } from '../../../../api/requests/route.ts'
import { conflict, invalid } from '../../../../diagnostics/errors.ts'
import { pinOf } from '../../../../membership/token.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { dockerError } from '../../protocol/errors.ts'
import { boolOf } from '../../protocol/parameters.ts'
import { createJoinTokens } from './join-tokens.ts'
import { clusterInfoOf } from './swarm-view.ts'

const access = { role: 'viewer', scope: 'cluster' } as const

export const swarmClusterRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, node, operations } = deps
  const joinTokens = createJoinTokens(deps)
  const admin = operations.tokens.create.access

  const tokenFor = async (request: ApiRequest): Promise<string> => {
    try {
      checkCaller(request.caller, 'read join tokens', admin)
    } catch {
      return ''
    }
    return joinTokens.current(request)
  }

  return [
    route('GET', '/swarm', access, async request => {
      const token = await tokenFor(request)
      return json({ ...clusterInfoOf(gateway.state()), JoinTokens: { Worker: token, Manager: token } })
    }),
    route('POST', '/swarm/init', access, async request => {
      const body = ((await request.body()) ?? {}) as JsonMap
      const { Spec: spec } = body
      if (new DocumentReader(body).flag('ForceNewCluster'))
        throw invalid({
          message: '--force-new-cluster is not supported',
          why: 'it would give up the other nodes',
          try: 'tutti recover --help',
        })
      checkFields(SWARM_FIELDS, spec ?? {})
      return json(node.id)
    }),
    route('POST', '/swarm/join', access, async request => {
      const token = new DocumentReader((await request.body()) as Json).text('JoinToken', '')
      const { cluster } = gateway.state()
      if (cluster !== null && token.split('_')[2] === pinOf(cluster.publicKey)) return empty(200)
      throw conflict({
        message:
          'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
        why: 'the token is not one of this cluster',
        try: 'tutti leave, and then tutti start --join ADDRESS --token TOKEN',
      })
    }),
    route('POST', '/swarm/leave', access, () =>
      // Cleanup scripts ignore 503, which Docker returns when the engine is not in a swarm.
      dockerError(
        conflict({
          message: 'a node does not leave through this API',
          why: 'the daemon would exit, and this server with it',
          try: 'on the node: tutti leave',
        }),
        503,
      ),
    ),
    route('POST', '/swarm/update', admin, async request => {
      checkFields(SWARM_FIELDS, (await request.body()) as Json)
      if (boolOf(request, 'rotateWorkerToken') || boolOf(request, 'rotateManagerToken'))
        await joinTokens.rotate(request)
      return empty(200)
    }),
    { method: 'GET', path: '/swarm/unlockkey', access: admin, handler: () => json({ UnlockKey: '' }) },
    route('POST', '/swarm/unlock', admin, () => {
      throw conflict({ message: 'swarm is not locked', try: 'tutti secret unlock' })
    }),
  ]
}

/** Docker's default of 90 days, which docker-py always sends. */
const DEFAULT_EXPIRY_NS = 7_776_000_000_000_000

const NONE = { refused: 'leave it out, because Tutti has no such setting' } as const

const SWARM_FIELDS = fieldTable({
  Name: 'stored',
  Labels: { refused: 'label the nodes, with docker node update --label-add' },
  'Orchestration.TaskHistoryRetentionLimit': {
    refused: `leave it out, because Tutti keeps the last ${ENDED_KEPT_PER_SLOT} tasks of each slot`,
    unless: ENDED_KEPT_PER_SLOT,
  },
  'Raft.SnapshotInterval': NONE,
  'Raft.KeepOldSnapshots': NONE,
  'Raft.LogEntriesForSlowFollowers': NONE,
  'Raft.ElectionTick': NONE,
  'Raft.HeartbeatTick': NONE,
  'Dispatcher.HeartbeatPeriod': NONE,
  'CAConfig.NodeCertExpiry': { ...NONE, unless: DEFAULT_EXPIRY_NS },
  'CAConfig.ExternalCAs': NONE,
  'CAConfig.SigningCACert': NONE,
  'CAConfig.SigningCAKey': NONE,
  'CAConfig.ForceRotate': NONE,
  'TaskDefaults.LogDriver': { refused: 'give it to each service, with --log-driver' },
  'EncryptionConfig.AutoLockManagers': {
    refused: 'secrets are encrypted anyway; for a key of your own: tutti secret recovery-key',
  },
})
