/**
 * The directives from systemd.unit, .service, .exec, .kill, .resource-control and .socket that Tutti does not
 * implement. A directive that is harmless to ignore gets a warning. A directive that protects something is rejected,
 * unless its value turns the protection off.
 */
import type { Field } from '../../../api/manifests/fields.ts'
import type { Json } from '../../../api/manifests/json.ts'

type Rows = Readonly<Record<string, Field>>

/** Tests a directive's effective value. The last line takes precedence, and an empty value resets the directive. */
const isOneOf =
  (values: readonly string[]) =>
  (lines: Json): boolean => {
    const last = Array.isArray(lines) ? lines.at(-1) : undefined
    return typeof last === 'string' && values.includes(last.toLowerCase())
  }
const FALSE = ['no', 'false', 'off', '0', 'n', 'f']

const rows = (names: string, field: Field): Rows =>
  Object.fromEntries(names.split(/\s+/).map(name => [name, field]))
export const warned = (why: string, names: string, unless: readonly string[] = ['']): Rows =>
  rows(names, { warned: why, unless: isOneOf(unless) })
/**
 * Rows that reject the directives in `names`. `unless` lists the values that request no protection, and are accepted.
 */
export const refused = (advice: string, names: string, unless: readonly string[]): Rows =>
  rows(names, { refused: advice, unless: isOneOf(unless) })

const NO_SANDBOX = 'commands on a node have no sandbox; run a container with docker run, or remove the line'
const NO_FIREWALL = 'Tutti does not filter the network of a unit; use a firewall, or remove the line'

/** The directives of systemd.resource-control. Socket units have them too. */
const RESOURCE_CONTROL: Rows = {
  ...refused(
    NO_FIREWALL,
    'IPAddressDeny IPIngressFilterPath IPEgressFilterPath SocketBindDeny RestrictNetworkInterfaces BPFProgram NFTSet BindNetworkInterface',
    [''],
  ),
  ...warned('it only makes exceptions to a directive that Tutti rejects', 'IPAddressAllow SocketBindAllow'),
  ...refused(NO_SANDBOX, 'DeviceAllow', ['']),
  ...refused(NO_SANDBOX, 'DevicePolicy', ['auto']),
  ...warned(
    'a unit has no cgroup of its own',
    `Slice Delegate DelegateSubgroup DisableControllers CPUAccounting CPUWeight StartupCPUWeight CPUShares StartupCPUShares CPUQuotaPeriodSec
    AllowedCPUs StartupAllowedCPUs AllowedMemoryNodes StartupAllowedMemoryNodes MemoryAccounting MemoryMin MemoryLow MemoryHigh MemorySwapMax
    MemoryZSwapMax MemoryZSwapWriteback DefaultMemoryMin DefaultMemoryLow DefaultStartupMemoryLow StartupMemoryLow StartupMemoryHigh
    StartupMemoryMax StartupMemorySwapMax StartupMemoryZSwapMax MemoryPressureWatch MemoryPressureThresholdSec TasksAccounting TasksMax
    IOAccounting IOWeight StartupIOWeight IODeviceWeight IOReadBandwidthMax IOWriteBandwidthMax IOReadIOPSMax IOWriteIOPSMax
    IODeviceLatencyTargetSec BlockIOAccounting BlockIOWeight StartupBlockIOWeight BlockIODeviceWeight BlockIOReadBandwidth BlockIOWriteBandwidth
    IPAccounting ManagedOOMSwap ManagedOOMMemoryPressure ManagedOOMMemoryPressureLimit ManagedOOMMemoryPressureDurationSec ManagedOOMPreference
    CoredumpReceive`,
  ),
}

/** The directives of systemd.exec. */
const EXEC: Rows = {
  ...refused('create a user on the nodes, and name it in User', 'DynamicUser', FALSE),
  ...refused(
    NO_SANDBOX,
    `ProtectSystem ProtectHome ProtectHostname ProtectClock ProtectKernelTunables ProtectKernelModules ProtectKernelLogs ProtectControlGroups
    PrivateTmp PrivateDevices PrivateNetwork PrivateIPC PrivatePIDs PrivateUsers PrivateMounts PrivateBPF LockPersonality MemoryDenyWriteExecute
    RestrictRealtime RestrictSUIDSGID RestrictNamespaces RemoveIPC RootEphemeral`,
    FALSE,
  ),
  ...refused(
    NO_SANDBOX,
    `RootImage RootImageOptions RootImagePolicy RootHash RootHashSignature RootVerity MountImages MountImagePolicy ExtensionImages
    ExtensionImagePolicy ExtensionDirectories BindPaths BindReadOnlyPaths TemporaryFileSystem ReadOnlyPaths ReadOnlyDirectories InaccessiblePaths
    InaccessibleDirectories NoExecPaths NetworkNamespacePath IPCNamespacePath UserNamespacePath SystemCallFilter SystemCallArchitectures
    RestrictAddressFamilies RestrictFileSystems SecureBits Capabilities SELinuxContext AppArmorProfile SmackProcessLabel LandlockConfig PAMName`,
    [''],
  ),
  ...refused(NO_SANDBOX, 'RootDirectory', ['', '/']),
  ...refused(NO_SANDBOX, 'ProtectProc', ['default']),
  ...refused(NO_SANDBOX, 'ProcSubset', ['all']),
  ...refused(NO_SANDBOX, 'MountFlags', ['', 'shared']),
  ...refused(NO_SANDBOX, 'KeyringMode', ['inherit', 'shared']),
  // An empty set drops all capabilities.
  ...refused('name an unprivileged User, or run a container with --cap-drop', 'CapabilityBoundingSet', ['~']),
  ...refused('start the program with env -u NAME', 'UnsetEnvironment', ['']),
  ...refused(
    'use an EnvironmentFile, or a workload file with a secret (tutti help secrets)',
    'LoadCredential LoadCredentialEncrypted SetCredential SetCredentialEncrypted ImportCredential',
    [''],
  ),
  ...warned(
    'it only adjusts a sandbox, and commands on a node have none',
    `ReadWritePaths ReadWriteDirectories ExecPaths MountAPIVFS BindLogSockets SystemCallErrorNumber SystemCallLog DelegateNamespaces
    BPFDelegateCommands BPFDelegateMaps BPFDelegatePrograms BPFDelegateAttachments`,
  ),
  ...warned('a command gets no capabilities beyond those of its user', 'AmbientCapabilities'),
  ...warned(
    'a command inherits this from its node',
    `Nice OOMScoreAdjust CoredumpFilter IOSchedulingClass IOSchedulingPriority CPUSchedulingPolicy CPUSchedulingPriority CPUSchedulingResetOnFork
    CPUAffinity NUMAPolicy NUMAMask TimerSlackNSec Personality IgnoreSIGPIPE MemoryKSM LimitAS LimitRSS LimitLOCKS LimitSIGPENDING LimitMSGQUEUE
    LimitNICE LimitRTPRIO LimitRTTIME`,
  ),
  ...warned('set variables with Environment', 'PassEnvironment SetLoginEnvironment ExecSearchPath'),
  ...warned(
    'a command has no terminal and no input',
    'StandardInputText StandardInputData TTYPath TTYReset TTYVHangup TTYVTDisallocate TTYRows TTYColumns UtmpIdentifier UtmpMode',
  ),
  ...warned(
    'output goes to tutti logs, not to the journal',
    `SyslogIdentifier SyslogFacility SyslogLevel SyslogLevelPrefix LogLevelMax LogRateLimitIntervalSec LogRateLimitBurst LogExtraFields
    LogFilterPatterns LogNamespace`,
  ),
  ...warned(
    'Tutti neither limits nor cleans the directories of a unit',
    `TimeoutCleanSec StateDirectoryQuota StateDirectoryAccounting CacheDirectoryQuota CacheDirectoryAccounting LogsDirectoryQuota
    LogsDirectoryAccounting`,
  ),
}

/** Explains the directives of systemd.kill. */
const STOP_ORDER = 'a stop sends KillSignal to all processes, and SIGKILL after TimeoutStopSec'
const KILL: Rows = {
  ...warned(STOP_ORDER, 'KillMode', ['', 'control-group']),
  ...warned(STOP_ORDER, 'SendSIGHUP RestartKillSignal FinalKillSignal WatchdogSignal'),
  ...refused('set TimeoutStopSec=infinity, which gives the program a day', 'SendSIGKILL', [
    'yes',
    'true',
    'on',
    '1',
  ]),
}

const NO_ACTIONS = 'a unit neither reboots nor powers off its node'

/** The unsupported directives of `[Service]`. */
export const UNSUPPORTED_IN_SERVICE: Rows = {
  ...RESOURCE_CONTROL,
  ...EXEC,
  ...KILL,
  ...warned('a changed unit is restarted', 'ExecReload ReloadSignal'),
  ...warned('all commands run as the same user', 'PermissionsStartOnly RootDirectoryStartOnly', [
    '',
    ...FALSE,
  ]),
  ...warned(
    'Tutti watches only the main process, and does not support sd_notify',
    'WatchdogSec NotifyAccess BusName ExitType GuessMainPID OOMPolicy FileDescriptorStoreMax FileDescriptorStorePreserve',
  ),
  ...warned(
    'only Restart, RestartSec and StartLimitBurst control restarts',
    'RestartPreventExitStatus RestartForceExitStatus RestartMode RestartSteps RestartMaxDelaySec StartLimitInterval StartLimitIntervalSec',
  ),
  ...warned(
    'only TimeoutStartSec and TimeoutStopSec limit the time',
    'RuntimeMaxSec RuntimeRandomizedExtraSec TimeoutAbortSec TimeoutStartFailureMode TimeoutStopFailureMode',
  ),
  ...warned(NO_ACTIONS, 'StartLimitAction FailureAction RebootArgument'),
  ...warned('name the service in its socket unit, with Service', 'Sockets'),
  ...refused('let the service open it itself', 'OpenFile USBFunctionDescriptors USBFunctionStrings', ['']),
}

/**
 * Conditions that keep a unit from running at the wrong time or on the wrong host. Ignoring them could destroy data.
 */
const GUARDS =
  'PathIsReadWrite PathIsEncrypted NeedsUpdate FirstBoot Host KernelCommandLine Credential Security Environment User Group'
/** Conditions that only skip a unit on a host where it would be useless. */
const HARDWARE = `Architecture Firmware Virtualization KernelVersion Version KernelModuleLoaded Capability ACPower Memory CPUFeature CPUs
  ControlGroupController OSRelease MemoryPressure CPUPressure IOPressure`
const prefixed = (prefix: string, names: string): string => names.replace(/\w+/g, `${prefix}$&`)

/** The unsupported directives of `[Unit]`. */
export const UNSUPPORTED_IN_UNIT: Rows = {
  ...refused(
    'test it with ExecCondition, or choose nodes with MachineMetadata',
    `${prefixed('Condition', GUARDS)} ${prefixed('Assert', `${GUARDS} ${HARDWARE}`)}`,
    [''],
  ),
  ...warned('choose nodes with MachineMetadata', prefixed('Condition', HARDWARE)),
  ...refused('Tutti mounts nothing for a unit; use AssertPathIsMountPoint', 'RequiresMountsFor', []),
  ...refused(NO_SANDBOX, 'JoinsNamespaceOf', []),
  ...refused(
    'limit who may change it with a token (tutti help access)',
    'RefuseManualStart RefuseManualStop',
    FALSE,
  ),
  ...warned('write After and Requires in the other unit', 'Before'),
  ...warned(
    'BindsTo stops a unit with another',
    'PartOf BindTo PropagatesStopTo StopPropagatedFrom StopWhenUnneeded',
  ),
  ...warned('Conflicts in the section X-Fleet keeps units on different nodes', 'Conflicts'),
  ...warned(
    'a unit never starts or reloads another',
    `Upholds OnSuccess OnFailure OnSuccessJobMode OnFailureJobMode OnFailureIsolate PropagatesReloadTo PropagateReloadTo ReloadPropagatedFrom
    PropagateReloadFrom RequiresOverridable RequisiteOverridable WantsMountsFor`,
  ),
  ...warned(
    'Tutti has no jobs and no targets',
    'AllowIsolate IgnoreOnIsolate JobTimeoutSec JobRunningTimeoutSec CollectMode SurviveFinalKillSignal',
  ),
  ...warned(
    'write StartLimitBurst in the section Service',
    'StartLimitBurst StartLimitInterval StartLimitIntervalSec',
  ),
  ...warned(
    NO_ACTIONS,
    'StartLimitAction FailureAction SuccessAction FailureActionExitStatus SuccessActionExitStatus RebootArgument JobTimeoutAction JobTimeoutRebootArgument',
  ),
}

/**
 * The unsupported directives of `[Socket]`. The directives of systemd.exec apply only to a socket's own commands, which
 * are rejected.
 */
export const UNSUPPORTED_IN_SOCKET: Rows = {
  ...RESOURCE_CONTROL,
  ...refused('name the address in ListenStream', 'BindToDevice', ['']),
  ...refused('the socket is opened in the network of the node', 'PrivateNetwork', FALSE),
  ...refused('the socket is opened in the network of the node', 'NetworkNamespacePath', ['']),
  ...refused(
    'Tutti sets no security labels',
    'SmackLabel SmackLabelIPIn SmackLabelIPOut SELinuxContextFromNet',
    ['', ...FALSE],
  ),
  ...refused(
    'use SocketMode and SocketUser, or the commands of the service',
    'ExecStartPre ExecStartPost ExecStopPre ExecStopPost',
    [''],
  ),
  ...refused('let the service set this option itself', 'AcceptFileDescriptors', ['yes', 'true', 'on', '1']),
  ...warned(
    'the node opens sockets with default options',
    `Backlog NoDelay ReusePort FreeBind KeepAlive KeepAliveTimeSec KeepAliveIntervalSec KeepAliveProbes DeferAcceptSec Priority ReceiveBuffer
    SendBuffer IPTOS IPTTL Mark PipeSize Transparent Broadcast PassCredentials PassPIDFD PassSecurity PassPacketInfo Timestamping TCPCongestion
    MessageQueueMaxMessages MessageQueueMessageSize FlushPending Writable Symlinks TimeoutSec PassFileDescriptorsToExec`,
  ),
  ...warned(
    'only MaxConnections limits activations',
    'TriggerLimitIntervalSec TriggerLimitBurst PollLimitIntervalSec PollLimitBurst DeferTrigger DeferTriggerMaxSec',
  ),
}
