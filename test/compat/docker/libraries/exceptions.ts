/** The intended differences between what libraries get from a cluster and from a single engine, with reasons. */

export type Exception = {
  /** Absent if the exception applies to every step. */
  readonly step?: RegExp
  readonly path: RegExp
  readonly why: string
}

export const EXCEPTIONS: readonly Exception[] = [
  { path: /^result\.Node\./, why: 'as in Classic Swarm, a container reports its node' },
  {
    path: /NetworkSettings\.Sandbox(ID|Key)$/,
    why: 'the containers of a pod share one sandbox, which is hidden from users',
  },
  {
    step: /inspect, created$/,
    path: /^result\.(Driver|GraphDriver|HostConfig\.CgroupnsMode)/,
    why: "a container's node is chosen at its first start",
  },
  {
    path: /\.(Gateway|IPAddress|IPPrefixLen|MacAddress)$/,
    why: 'the nodes of this test share one network, so their pods have no addresses of their own',
  },
  { path: /\[IPv4 forwarding is disabled/, why: 'a setting of the test engine' },
  { step: /: top$/, path: /Processes/, why: 'process ids differ between runs' },
  { step: /: info$/, path: /\[SystemStatus]$/, why: 'a cluster lists its nodes, as Classic Swarm does' },
  {
    path: /\.MemorySwap$/,
    why: 'a node reserves memory for its containers, but no swap',
  },
  {
    path: /GraphDriver\.Data\.LowerDir$|^result\[\d \/tmp(\/greeting)?]$/,
    why: 'files copied in before the first start become an image layer, so that the container can start on any node',
  },
  {
    step: /: exec$/,
    path: /^result\.after\.Pid$/,
    why: "a process id is meaningless outside the process's machine",
  },
  {
    path: /Mountpoint$/,
    why: 'a volume gets its mount point when a container first uses it',
  },
  {
    step: /: mounts$/,
    path: /\.(Source|Mode)$/,
    why: 'clusters may share an engine, so their volume directories have unique names',
  },
  {
    step: /: swarmInit$/,
    path: /^(result|error\.\w+)$/,
    why: 'a cluster is already a swarm, and succeeds so that scripts that begin with swarm init keep working',
  },
  {
    step: /: (swarmJoin|service update, old version)$/,
    path: /^error\.status$/,
    why: 'a conflict with the current state is always 409; the message is the same',
  },
  {
    step: /: service inspect$/,
    path: /\.(MaxAttempts|Limits|Reservations|Placement|Init|DNSConfig|Mode)$/,
    why: 'all fields that the docker CLI sends are present, with their default values',
  },
  {
    step: /: update$/,
    path: /^result\.Warnings$/,
    why: 'the test engine cannot enforce all limits, and warns about that',
  },
  {
    step: /: (swarmLeave|leave)$/,
    path: /^error\./,
    why: 'a node leaves with tutti leave, which stops its daemon',
  },
  {
    step: /: swarmInspect$/,
    path: /^result\[DataPathPort]$/,
    why: 'the overlay network does not use VXLAN',
  },
  {
    step: /: remove case:2$/,
    path: /^result\.\d\.Deleted$/,
    why: 'files copied in before the first start become an image layer',
  },
  { step: /: task( inspect)?$/, path: /^result\[Name]$/, why: 'tasks have names' },
  {
    step: /: exec, again$/,
    path: /./,
    why: 'starting an exec twice returns an error; an engine sends nothing',
  },
  {
    step: /: exec detached, missing$/,
    path: /./,
    why: 'a detached exec does not wait for the command to start on its node; its exit code reports the failure',
  },
  {
    step: /links: (variables|other name|in a network)$/,
    path: /./,
    why: 'the nodes of this test share one network, so their pods have no addresses of their own',
  },
  {
    step: /links: (remove the link|links, removed)$/,
    path: /./,
    why: 'a container keeps its links as long as it exists',
  },
  {
    step: /links: (remove the usual name|stopped)$|volumes: network, no subnet$/,
    path: /^error\.status$/,
    why: 'a client error is not reported as a server error; the message is the same',
  },
  {
    step: /volumes: volume, wrong name$/,
    path: /^error\.message$/,
    why: 'a slash separates the namespace from the name',
  },
  {
    step: /volumes: bind, missing$/,
    path: /^error\.message$/,
    why: "the node's message precedes the engine's",
  },
  {
    step: /services: (service|task template)$/,
    path: /\.(Monitor|ReadOnly|DNSConfig)$/,
    why: 'all fields that the docker CLI sends are present, with their default values',
  },
  {
    step: /services: update, image$/,
    path: /^result\.Warnings/,
    why: 'clients are warned about fields that have no effect',
  },
]
