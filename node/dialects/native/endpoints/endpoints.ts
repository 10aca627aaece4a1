/**
 * The contract of the native API: every route below `/tutti/v1`, with its parameters, body and response. It consists
 * only of types, so it costs nothing at runtime. The type checker holds each handler to its entry (routes/endpoint.ts),
 * and `npm run docs` converts the entries and their comments to the OpenAPI document.
 *
 * An entry's key is the method and the path. The first sentence of its comment is the summary. Its fields are:
 *
 *   id        the operation id, which generated clients use as a method name, so it must never change
 *   query     the query parameters, besides `node`, `consistency` and `timeout`, which every route accepts
 *   body      the JSON request body; or `upload`, the media type of a raw one
 *   json      the JSON response; or `lines`, the type of each line of a stream; or `download`, the media type of a raw
 *             response; or `upgrade`, the protocol to which the connection switches
 */
import type { AccessEndpoints, ReferenceEndpoints } from './access.ts'
import type { ClusterEndpoints, NodeEndpoints, RecoveryEndpoints } from './cluster.ts'
import type { ConfigEndpoints, ServiceEndpoints, StorageEndpoints } from './objects.ts'
import type { PodEndpoints, SessionEndpoints } from './pods.ts'
import type { VolumeBackupEndpoints } from './volume-backups.ts'
import type { WorkloadEndpoints } from './workloads.ts'

export type Endpoints = WorkloadEndpoints &
  PodEndpoints &
  SessionEndpoints &
  ServiceEndpoints &
  ConfigEndpoints &
  StorageEndpoints &
  VolumeBackupEndpoints &
  NodeEndpoints &
  ClusterEndpoints &
  RecoveryEndpoints &
  AccessEndpoints &
  ReferenceEndpoints
