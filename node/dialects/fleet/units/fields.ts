/**
 * The field table of units. Maps each directive to the spec fields that it sets, or marks it as only stored, ignored
 * with a warning, or rejected.
 */
import { type Field, fieldTable } from '../../../api/manifests/fields.ts'
import {
  refused,
  UNSUPPORTED_IN_SERVICE,
  UNSUPPORTED_IN_SOCKET,
  UNSUPPORTED_IN_UNIT,
  warned,
} from './directives.ts'
import { PATH_CONDITIONS } from './script/conditions.ts'
import { DIRECTORY_KINDS } from './script/setup.ts'

type Rows = Readonly<Record<string, Field>>

const COMMAND = 'pod.containers[].command'
const UNSUPPORTED_LISTENER = { refused: 'let the service open it itself' } as const

const DESCRIPTIONS: Rows = {
  Description: 'stored',
  Documentation: 'stored',
  SourcePath: 'stored',
  DefaultDependencies: 'stored',
}

const withPrefix = (path: string, rows: Rows): Rows =>
  Object.fromEntries(Object.entries(rows).map(([name, field]) => [`${path}.${name}`, field]))

const commandRows = (names: readonly string[]): Rows => Object.fromEntries(names.map(name => [name, COMMAND]))

/** The field table for the `[Unit]` section of a timer or socket. */
export const TRIGGER_FIELDS = fieldTable(
  withPrefix('Unit', {
    ...UNSUPPORTED_IN_UNIT,
    ...DESCRIPTIONS,
    ...refused('move the line to the service', PATH_CONDITIONS.join(' '), ['']),
    ...warned('only the dependencies of the service apply', 'Requires Requisite Wants BindsTo After'),
  }),
)

export const UNIT_FIELDS = fieldTable({
  name: 'name',
  desiredState: 'stored',
  revision: 'stored',
  order: COMMAND,
  ...withPrefix('sections.Unit', {
    ...UNSUPPORTED_IN_UNIT,
    ...DESCRIPTIONS,
    ...commandRows(PATH_CONDITIONS),
  }),
  ...withPrefix('sections.Service', {
    ...UNSUPPORTED_IN_SERVICE,
    ...commandRows([
      'ExecCondition',
      'SuccessExitStatus',
      'UMask',
      'NoNewPrivileges',
      'RuntimeDirectoryPreserve',
    ]),
    ...commandRows(DIRECTORY_KINDS.flatMap(kind => [`${kind}Directory`, `${kind}DirectoryMode`])),
  }),
  ...withPrefix('socket', UNSUPPORTED_IN_SOCKET),
  'timer.OnCalendar': 'schedule',
  'timer.OnUnitActiveSec': 'schedule',
  'timer.Persistent': 'schedule.startWithinMs',
  'timer.OnBootSec': 'schedule.initialDelayMs',
  'timer.OnActiveSec': 'schedule.initialDelayMs',
  'timer.OnStartupSec': 'schedule.initialDelayMs',
  'timer.OnUnitInactiveSec': 'schedule.delayMs',
  'timer.OnClockChange': { warned: 'runs begin at the times of the schedule' },
  'timer.OnTimezoneChange': { warned: 'runs begin at the times of the schedule' },
  'timer.WakeSystem': { warned: 'a node that sleeps gets no runs' },
  'timer.FixedRandomDelay': 'stored',
  'timer.RemainAfterElapse': 'stored',
  'timer.RandomizedDelaySec': { warned: 'runs begin at their time' },
  'timer.AccuracySec': 'stored',
  'timer.Unit': 'stored',
  'socket.ListenStream': [
    'pod.containers[].ports',
    'pod.containers[].socketActivation',
    'pod.containers[].socketFiles',
  ],
  'socket.ListenDatagram': ['pod.containers[].ports', 'pod.containers[].socketFiles'],
  'socket.ListenSequentialPacket': 'pod.containers[].socketFiles',
  'socket.ListenFIFO': 'pod.containers[].socketFiles',
  'socket.order': 'pod.containers[].ports',
  'socket.SocketMode': 'pod.containers[].socketFiles',
  'socket.DirectoryMode': 'pod.containers[].socketFiles',
  'socket.SocketUser': 'pod.containers[].socketFiles',
  'socket.SocketGroup': 'pod.containers[].socketFiles',
  'socket.RemoveOnStop': 'pod.containers[].socketFiles',
  'socket.Accept': 'pod.containers[].startsForEachConnection',
  'socket.Service': 'stored',
  'socket.MaxConnections': 'pod.containers[].connectionsMax',
  'socket.MaxConnectionsPerSource': 'pod.containers[].connectionsMaxPerSource',
  'socket.BindIPv6Only': { warned: 'ListenStream=[::1]:8080 is for one address', unless: ['both'] },
  'socket.FileDescriptorName': { warned: 'the sockets are named http, port-2 and so on, or as their files' },
  'socket.ListenSpecial': UNSUPPORTED_LISTENER,
  'socket.ListenNetlink': UNSUPPORTED_LISTENER,
  'socket.ListenMessageQueue': UNSUPPORTED_LISTENER,
  'socket.ListenUSBFunction': UNSUPPORTED_LISTENER,
  'socket.SocketProtocol': { refused: 'let the service open its port itself' },
  'sections.Unit.Requires': 'dependsOn',
  'sections.Unit.Wants': 'dependsOnOptional',
  'sections.Unit.BindsTo': 'stopsWith',
  'sections.Unit.Requisite': 'dependsOn',
  'sections.Unit.After': 'dependsOn',
  'sections.Install': 'stored',
  'sections.Service.Type': 'kind',
  'sections.Service.ExecStart': [
    'pod.containers[].image',
    COMMAND,
    'pod.containers[].ports',
    'pod.containers[].mounts',
  ],
  'sections.Service.ExecStartPre': COMMAND,
  'sections.Service.ExecStartPost': 'pod.containers[].hooks.postStart',
  'sections.Service.ExecStop': 'pod.containers[].hooks.preStop',
  'sections.Service.ExecStopPost': COMMAND,
  'sections.Service.Environment': ['pod.containers[].env', 'pod.containers[].envFrom'],
  'sections.Service.EnvironmentFile': COMMAND,
  'sections.Service.User': 'pod.containers[].user',
  'sections.Service.Group': 'pod.containers[].user',
  'sections.Service.SupplementaryGroups': 'pod.containers[].groups',
  'sections.Service.WorkingDirectory': 'pod.containers[].workingDir',
  'sections.Service.Restart': 'restart.policy',
  'sections.Service.RestartSec': 'restart.backoffMs',
  'sections.Service.StartLimitBurst': 'restart.attemptsMax',
  'sections.Service.TimeoutStopSec': 'pod.stopGraceMs',
  'sections.Service.TimeoutStartSec': COMMAND,
  'sections.Service.TimeoutSec': 'pod.stopGraceMs',
  'sections.Service.KillSignal': 'pod.containers[].stopSignal',
  'sections.Service.RemainAfterExit': COMMAND,
  'sections.Service.PIDFile': 'stored',
  'sections.Service.NonBlocking': 'pod.containers[].blockingSockets',
  'sections.Service.StandardInput': 'pod.containers[].socketStreams',
  'sections.Service.StandardOutput': 'pod.containers[].socketStreams',
  'sections.Service.StandardError': 'pod.containers[].socketStreams',
  'sections.Service.MemoryLimit': 'pod.containers[].resources.memoryBytes',
  'sections.Service.MemoryMax': 'pod.containers[].resources.memoryBytes',
  'sections.Service.CPUQuota': 'pod.containers[].limits.cpuMillis',
  'sections.Service.LimitNOFILE': 'pod.containers[].ulimits',
  'sections.Service.LimitNPROC': 'pod.containers[].ulimits',
  'sections.Service.LimitCORE': 'pod.containers[].ulimits',
  'sections.Service.LimitMEMLOCK': 'pod.containers[].ulimits',
  'sections.Service.LimitSTACK': 'pod.containers[].ulimits',
  'sections.Service.LimitFSIZE': 'pod.containers[].ulimits',
  'sections.Service.LimitDATA': 'pod.containers[].ulimits',
  'sections.Service.LimitCPU': 'pod.containers[].ulimits',
  'sections.X-Fleet.MachineID': 'place.constraints',
  'sections.X-Fleet.MachineBootID': 'place.constraints',
  'sections.X-Fleet.MachineMetadata': 'place.constraints',
  'sections.X-Fleet.MachineOf': 'place.podAffinity',
  'sections.X-Fleet.Conflicts': 'place.podAffinity',
  'sections.X-Fleet.X-ConditionMachineID': 'place.constraints',
  'sections.X-Fleet.X-ConditionMachineMetadata': 'place.constraints',
  'sections.X-Fleet.X-ConditionMachineOf': 'place.podAffinity',
  'sections.X-Fleet.X-Conflicts': 'place.podAffinity',
  'sections.X-Fleet.Global': 'kind',
  'sections.X-Fleet.Replaces': { warned: 'both run: stop the other one' },
})
