/**
 * The object kind in which deployments are stored. The object's spec has the steps, and its document has what a
 * rollback needs.
 */
import { defineKind } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'

export const DEPLOYMENT_KIND = defineKind<DeploymentRecord>('deployment', 'marathon')

/** The document that is stored with the steps, for rollback and display. */
export type DeploymentRecord = {
  /** The start time, which Marathon uses as the version. */
  readonly version: string
  /** The Marathon id of each workload. Stored because it cannot be looked up after the workload is removed. */
  readonly ids: Readonly<Record<string, string>>
  /** The names of the workloads that are Marathon pods instead of apps. */
  readonly pods: readonly string[]
  /** The document of each workload before the deployment. Null if the workload did not exist. */
  readonly before: Readonly<Record<string, SavedDocument | null>>
}

export type SavedDocument = { readonly dialect: string; readonly document: JsonMap }
