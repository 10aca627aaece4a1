/** The routes for pods, and for sessions with their containers. endpoints.ts explains the format. */
import type { EventView, ExplainView, List, LogView, PodView, WriteResult } from '../schema/api.ts'
import type { LiveUpdate } from '../schema/live.ts'
import type {
  AttachRequest,
  CopyResult,
  DebugRequest,
  ExecRequest,
  ForwardRequest,
  ForwardView,
  OneOffRequest,
} from '../schema/sessions.ts'
import type { ContainerStatsView } from '../schema/stats.ts'

type Follow = {
  /** Keeps the response open, and sends new lines as they appear. */
  follow?: boolean
}

type LogQuery = {
  /** Returns only the lines of this container. */
  container?: string
  /** Returns only this many of the latest lines. */
  tail?: number
  /** Returns only the lines after this time, in ISO 8601. */
  since?: string
}

/** Pods, with their logs, events and resource usage. */
export type PodEndpoints = {
  /** List pods. There is an item for each live pod, and for each desired pod that is still pending. */
  'GET /pods': {
    id: 'listPods'
    query: {
      /** Returns only the pods of this workload. */
      workload?: string
      /** Includes the terminated pods that are retained. */
      all?: boolean
    }
    json: List<PodView>
  }
  /** Explain the state and placement of a workload, pod or node. `target` may also be the name of a node. */
  'GET /explain/:target': { id: 'explain'; json: List<ExplainView> }
  /** Stream the logs of a workload or pod. The lines of several pods are merged. */
  'GET /logs/:target': { id: 'streamLogs'; query: LogQuery & Follow; lines: LogView }
  /** Stream the logs of each pod's last exited run. */
  'GET /logs/:target/previous': {
    id: 'streamPreviousLogs'
    query: LogQuery & {
      /** The logs of an exited run cannot be followed. */
      follow?: false
    }
    lines: LogView
  }
  /** Stream the merged logs of several workloads or pods. */
  'GET /logs': {
    id: 'streamMergedLogs'
    query: {
      /** A workload, a slot such as `web.2`, or a pod id. Repeat the parameter for each. */
      target: string[]
      /** Returns the logs of each pod's last exited run. It cannot be combined with `follow`. */
      previous?: boolean
    } & LogQuery &
      Follow
    lines: LogView
  }
  /** Stream the cluster's events. */
  'GET /events': {
    id: 'streamEvents'
    query: {
      /** The index in the Raft log at which the stream starts. */
      from?: number
    } & Follow
    lines: EventView
  }
  /**
   * Watch the status, nodes, workloads and pods. A full snapshot comes first, in one or more lines. With `follow`, the
   * changes follow, and at least one line is sent per second.
   */
  'GET /live': { id: 'watchCluster'; query: Follow; lines: LiveUpdate }
  /** List the current resource usage of running containers. */
  'GET /stats': {
    id: 'listContainerStats'
    query: {
      /** A workload, a slot such as `web.2`, or a pod id. Repeat the parameter for each. Defaults to all pods. */
      target?: string[]
    }
    json: List<ContainerStatsView>
  }
}

type InContainer = {
  /** Defaults to the first container. */
  container?: string
}

type FileQuery = InContainer & {
  /** An absolute path in the container. */
  path: string
}

/** Sessions with a container on any node. If the target is a workload, one of its pods is chosen. */
export type SessionEndpoints = {
  /** Run a command in a container. */
  'POST /exec/:target': { id: 'exec'; body: ExecRequest; upgrade: 'tutti-session' }
  /** Attach to the main process of a container. */
  'POST /attach/:target': { id: 'attach'; body: AttachRequest; upgrade: 'tutti-session' }
  /** Start a debug container next to a running container. */
  'POST /debug/:target': { id: 'debug'; body: DebugRequest; upgrade: 'tutti-session' }
  /** Run a command once, in a new pod. The pod is stopped and removed when the connection closes. */
  'POST /one-off': { id: 'runOneOff'; body: OneOffRequest; upgrade: 'tutti-session' }
  /** Send a signal to the main process of a container. */
  'POST /signal/:target': {
    id: 'sendSignal'
    body: InContainer & {
      /** The signal's name, such as `SIGINT`. */
      signal: string
    }
    json: WriteResult
  }
  /**
   * Open a terminal over WebSocket. The subprotocol is `tutti-terminal`. Binary messages are terminal input and output.
   * Text messages are JSON: `{"columns": 80, "rows": 24}` from the client, and finally `{"code": 0}` from the node.
   */
  'GET /terminal/:target': {
    id: 'openTerminal'
    query: InContainer & {
      /** The command. Repeat the parameter for each argument. Defaults to bash if the image has it, otherwise sh. */
      command?: string[]
    }
    upgrade: 'websocket'
  }
  /** Resolve the pod and port for port forwarding. */
  'GET /forward/:target': {
    id: 'resolveForward'
    query: {
      /** A number, or the name of a port that the pod declares. */
      port: string
    }
    json: ForwardView
  }
  /** Forward one TCP connection to a port of a pod. */
  'POST /forward/:target': { id: 'forwardPort'; body: ForwardRequest; upgrade: 'tutti-session' }
  /** Download a file or directory as a tar archive. */
  'GET /files/:target': { id: 'downloadFiles'; query: FileQuery; download: 'application/x-tar' }
  /** Extract a tar archive into a directory. */
  'PUT /files/:target': { id: 'uploadFiles'; query: FileQuery; upload: 'application/x-tar'; json: CopyResult }
}
