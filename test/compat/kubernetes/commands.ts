/** Every command that is compared with the real server. */
import type { Kubectl } from '../../harness/prerequisites/clients.ts'
import type { Group } from './command.ts'
import { APPLY, SERVER_SIDE } from './groups/apply.ts'
import { CREATE } from './groups/create.ts'
import { DEPLOYMENTS } from './groups/deployments.ts'
import { ERRORS } from './groups/errors.ts'
import { GET } from './groups/get.ts'
import { PATCH } from './groups/patch.ts'
import { PODS } from './groups/pods.ts'
import { POLICIES } from './groups/policies.ts'
import { NODES, SERVER } from './groups/server.ts'
import { SERVICES } from './groups/services.ts'
import { STREAMS } from './groups/streams.ts'
import { JOBS, SETS } from './groups/workloads.ts'

/** The slowest groups come first. */
const GROUPS: readonly Group[] = [
  DEPLOYMENTS,
  SETS,
  JOBS,
  APPLY,
  SERVICES,
  STREAMS,
  PODS,
  GET,
  PATCH,
  SERVER_SIDE,
  CREATE,
  POLICIES,
  ERRORS,
  SERVER,
  NODES,
]

/** The groups that are recorded for kubectl 1.20 as well. */
const FOR_1_20 = ['apply', 'create', 'deployments', 'errors', 'get', 'jobs', 'patch', 'server-side']

export const groupsFor = ({ version }: Kubectl): readonly Group[] =>
  GROUPS.filter(({ name }) => version === '1.32' || FOR_1_20.includes(name))
