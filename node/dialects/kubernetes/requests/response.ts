/** Builds the response to a write: the object in the format that the client accepts. */
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { warningHeader } from '../../../api/requests/warnings.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { negotiateForm } from './reading/accept.ts'
import { createWriter } from './reading/documents.ts'

export type Respond = (
  object: KubernetesObject,
  options: { readonly status: number; readonly warnings: readonly string[] },
) => Reply

/** Call this before the write, because it throws 406 for an unsupported Accept header. */
export const createResponder = (
  request: ApiRequest,
  kind: Kind,
  { clock }: Pick<KubernetesDeps, 'clock'>,
): Respond => {
  const form = negotiateForm(request)
  const writer = createWriter(kind, form, {
    includeObject: request.query.includeObject,
    nowMs: () => clock.wallMs(),
  })
  return (object, { status, warnings }) => ({
    status,
    headers: { 'content-type': form.contentType, ...warningHeader(warnings) },
    body: `${JSON.stringify(writer.one(object))}\n`,
  })
}
