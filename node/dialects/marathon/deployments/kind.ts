/** The stored object of a deployment. Its row has the steps, and its document what a rollback needs. */
import { defineKind } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'

export const DEPLOYMENT_KIND = defineKind<DeploymentRecord>('deployment', 'marathon')

/** Kept beside the steps, for the way back. */
export type DeploymentRecord = {
  /** When it began, which names it. */
  readonly version: string
  /** What clients call the workloads. Those that are gone have no other name. */
  readonly ids: Readonly<Record<string, string>>
  /** Those that are pods, not apps. */
  readonly pods: readonly string[]
  /** The documents before it. Null: there was none. */
  readonly before: Readonly<Record<string, SavedDocument | null>>
}

export type SavedDocument = { readonly dialect: string; readonly document: JsonMap }
