/** Formats a Failure as a Docker error: a single message, which clients print verbatim. */

import { json, type Reply } from '../../../api/requests/reply.ts'
import type { Failure } from '../../../diagnostics/errors.ts'

export const dockerError = ({ code, message, why, hint }: Failure, status: number): Reply => {
  const advice = code === 'E_AUTH' ? LOGIN : hint
  const reason = why === undefined ? '' : ` (${why})`
  return json({ message: `${message}${reason}${advice === undefined ? '' : `; try: ${advice}`}` }, status)
}

const LOGIN =
  '"HttpHeaders": {"Authorization": "Bearer TOKEN"} in ~/.docker/config.json, with a token of tutti token create'
