/**
 * The field table of Chronos jobs. Maps each field to the spec fields that it sets, or marks it as only stored, output
 * only, ignored with a warning, or rejected.
 */
import { fieldTable } from '../../../api/manifests/fields.ts'
import { NO_CACHE, VOLUME_FIELDS } from '../apps/fields.ts'

const NO_NETWORK = { warned: 'a job joins no named network' } as const

export const JOB_FIELDS = fieldTable({
  name: 'name',
  command: ['pod.containers[].command', 'pod.containers[].entrypoint'],
  arguments: 'pod.containers[].command',
  shell: ['pod.containers[].command', 'pod.containers[].entrypoint'],
  runAsUser: 'pod.containers[].user',
  environmentVariables: 'pod.containers[].env',
  schedule: 'schedule',
  scheduleTimeZone: 'schedule.timeZone',
  parents: 'schedule',
  epsilon: 'schedule.startWithinMs',
  disabled: 'schedule.suspended',
  concurrent: 'schedule.overlap',
  retries: ['restart.attemptsMax', 'restart.policy'],
  maxCompletionTime: 'pod.activeDeadlineMs',
  highPriority: 'priority',
  cpus: 'pod.containers[].resources.cpuMillis',
  mem: 'pod.containers[].resources.memoryBytes',
  disk: { warned: 'the disk of a node is shared', unless: 256 },
  constraints: 'place.constraints',
  'container.type': 'stored',
  'container.image': 'pod.containers[].image',
  'container.forcePullImage': 'pod.containers[].pullPolicy',
  ...VOLUME_FIELDS,
  'container.parameters': ['pod.containers[].dockerOptions', 'pod.containers[].mounts'],
  'container.network': 'pod.hostNamespaces',
  'container.networkName': NO_NETWORK,
  'container.networkInfos': NO_NETWORK,
  fetch: 'pod.containers[].downloads',
  'fetch[].cache': NO_CACHE,
  uris: 'pod.containers[].downloads',
  executor: { refused: 'get the program by fetch, and start it as the command' },
  executorFlags: { refused: 'use arguments' },
  taskInfoData: { refused: 'use environmentVariables' },
  owner: { warned: 'Tutti sends no mail; alert on its metrics (tutti help observability)' },
  ownerName: 'stored',
  description: 'stored',
  softError: { warned: 'jobs with this parent wait until it succeeds' },
  async: { warned: 'a run ends with its command, and fails with its status' },
  // These fields change nothing, because every job may report its progress.
  dataJob: 'stored',
  dataProcessingJobType: 'stored',
  successCount: 'output',
  errorCount: 'output',
  errorsSinceLastSuccess: 'output',
  lastSuccess: 'output',
  lastError: 'output',
})
