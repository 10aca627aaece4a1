/** The routes for services, sites, configs, secrets, volumes and images. endpoints.ts explains the format. */
import type { List, VolumeView, WriteResult } from '../schema/api.ts'
import type { ConfigRequest, ConfigView } from '../schema/configs.ts'
import type { ImageView } from '../schema/images.ts'
import type { NameView } from '../schema/names.ts'
import type { ServiceRequest, ServiceTargetView, ServiceView } from '../schema/services.ts'
import type { SiteShareRequest, SiteView } from '../schema/sites.ts'
import type {
  SetAsideDataView,
  VolumeMoveView,
  VolumePolicyRequest,
  VolumePromotionView,
} from '../schema/volumes.ts'

/** Service discovery, load balancing and the reverse proxy. */
export type ServiceEndpoints = {
  /** List services. */
  'GET /services': { id: 'listServices'; json: List<ServiceView> }
  /** Register an external service in cluster DNS. */
  'POST /services': { id: 'createService'; body: ServiceRequest; json: WriteResult }
  /** List the backends of a service, ready or not. */
  'GET /services/:name': { id: 'listBackends'; json: List<ServiceTargetView> }
  /** Remove an external service. A workload's own service is removed with the workload. */
  'DELETE /services/:name': { id: 'removeService'; json: WriteResult }
  /** Resolve a DNS name as a pod would. There is an item for each record. */
  'GET /names': {
    id: 'resolveName'
    query: {
      /** The DNS name, such as `web` or `web.shop`. */
      name: string
      /** The workload whose pods make the query. */
      from?: string
      /** The record type. Defaults to `A`. */
      type?: 'A' | 'AAAA' | 'CNAME' | 'PTR' | 'SRV' | 'ANY'
    }
    json: List<NameView>
  }
  /** List sites with their certificates. */
  'GET /sites': { id: 'listSites'; json: List<SiteView> }
  /** Share a hostname with other namespaces. */
  'POST /sites/shares': { id: 'shareSite'; body: SiteShareRequest; json: WriteResult }
}

/** Configs and secrets. No response contains the value of a secret. */
export type ConfigEndpoints = {
  /** List configs. */
  'GET /configs': { id: 'listConfigs'; json: List<ConfigView> }
  /** Create or update a config. */
  'POST /configs': { id: 'putConfig'; body: ConfigRequest; json: WriteResult }
  /** Get a config with its values. */
  'GET /configs/:name': {
    id: 'getConfig'
    query: {
      /** Returns the values of this earlier version. */
      version?: number
    }
    json: List<ConfigView>
  }
  /** Remove a config. Fails with E_CONFLICT while a workload uses it. */
  'DELETE /configs/:name': { id: 'removeConfig'; json: WriteResult }
  /** List secrets. */
  'GET /secrets': { id: 'listSecrets'; json: List<ConfigView> }
  /** Create or update a secret. */
  'POST /secrets': { id: 'putSecret'; body: ConfigRequest; json: WriteResult }
  /** Get a secret without its values. */
  'GET /secrets/:name': { id: 'getSecret'; json: List<ConfigView> }
  /** Remove a secret. Fails with E_CONFLICT while a workload uses it. */
  'DELETE /secrets/:name': { id: 'removeSecret'; json: WriteResult }
}

/** Volumes and images. */
export type StorageEndpoints = {
  /** List volumes. */
  'GET /volumes': { id: 'listVolumes'; json: List<VolumeView> }
  /** Create a volume. */
  'POST /volumes': {
    id: 'createVolume'
    body: {
      name: string
      /** The node that stores the volume. Defaults to the node of its first pod. */
      node?: string
      /** If true, each node has its own copy. */
      shared?: boolean
      /** A Docker volume plugin. With this or `options`, creating an equal volume again succeeds. */
      driver?: string
      /** The driver's options. Without a plugin: `type`, `device` and `o`, as for Docker's `local` driver. */
      options?: Record<string, string>
      /** If true, only one node at a time mounts the shared storage. */
      exclusive?: boolean
      /** Backups and standby copies. */
      policy?: VolumePolicyRequest
    }
    json: WriteResult
  }
  /** Change the backup schedule and the standby copies of a volume. Fields that are absent stay as they are. */
  'POST /volumes/:name/policy': {
    id: 'setVolumePolicy'
    body: { policy: VolumePolicyRequest }
    json: WriteResult
  }
  /** Start to move a volume to another node. */
  'POST /volumes/:name/move': {
    id: 'moveVolume'
    body: {
      /** The name of the destination node. */
      to: string
      /** Moves the volume without its files if its node has left the cluster. */
      force?: boolean
    }
    json: WriteResult
  }
  /** Get the progress of a volume's move. */
  'GET /volumes/:name/move': { id: 'getVolumeMove'; json: VolumeMoveView }
  /** List the files that promotions and restores have set aside, also those of removed volumes. */
  'GET /set-aside': { id: 'listSetAsideData'; json: List<SetAsideDataView> }
  /** Delete set-aside files of a volume from a node. */
  'DELETE /volumes/:name/set-aside/:node/:label': { id: 'removeSetAsideData'; json: WriteResult }
  /** Preview the promotion of a standby copy, with the writes that it may lose. */
  'GET /volumes/:name/promote': {
    id: 'previewVolumePromotion'
    query: {
      /** The name of the standby. Defaults to the one with the newest copy on which the pods can run. */
      to?: string
    }
    json: List<VolumePromotionView>
  }
  /** Promote a standby copy, so that the volume's pods start on that node. */
  'POST /volumes/:name/promote': {
    id: 'promoteVolume'
    body: {
      /** The name of the standby. Defaults to the one with the newest copy on which the pods can run. */
      to?: string
      /** If set, the request is rejected unless the standby still has this copy. */
      copyId?: string
      /** Promotes although the volume's node is alive, or its old pod has no lease. It never skips the wait for a lease. */
      force?: boolean
    }
    json: WriteResult
  }
  /** Remove a volume with its files. */
  'DELETE /volumes/:name': {
    id: 'removeVolume'
    query: {
      /** Removes the volume even if its node is unreachable. The files then stay on that node. */
      force?: boolean
    }
    json: WriteResult
  }
  /** List the images of all reachable nodes. A token that is bound to a namespace sees only its own builds. */
  'GET /images': { id: 'listImages'; json: List<ImageView> }
}
