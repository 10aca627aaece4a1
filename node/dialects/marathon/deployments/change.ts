/** One change of a deployment. */
import type { DeploymentAction } from '../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Change = {
  /** With its namespace. */
  readonly name: string
  readonly action: DeploymentAction['action']
  /** Its result may have `warnings`. */
  act(request: ApiRequest): Promise<unknown>
}
