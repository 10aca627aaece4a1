/**
 * The token that `docker swarm join-token` prints. It is cached in memory, because Docker clients read it repeatedly
 * and the cluster does not store token secrets.
 */
import { type Call, transaction } from '../../../../api/operations/operation.ts'
import type { CreatedToken } from '../../../../api/operations/tokens.ts'
import type { DockerDeps } from '../../protocol/deps.ts'

const TTL_MS = 24 * 3_600_000
/** A token with less time left is replaced, so that a client has time to use it. */
const TTL_LEFT_MS_MIN = TTL_MS / 2
const NAME = 'docker-swarm'

export type JoinTokens = {
  current(call: Call): Promise<string>
  /** Revokes the previous tokens, so that no node can join with them. */
  rotate(call: Call): Promise<void>
}

export const createJoinTokens = ({ clock, gateway, operations: { tokens } }: DockerDeps): JoinTokens => {
  let last: Promise<CreatedToken> | null = null

  const isFresh = ({ id, expiresAtMs }: CreatedToken): boolean =>
    expiresAtMs - clock.wallMs() > TTL_LEFT_MS_MIN && gateway.state().tokens.get(id)?.revoked !== true

  const create = (call: Call): Promise<CreatedToken> => {
    const created = tokens.create.run(call, {
      kind: 'join',
      role: 'viewer',
      uses: null,
      ttlMs: TTL_MS,
      labels: {},
      name: NAME,
    })
    last = created
    created.catch(() => {
      if (last === created) last = null
    })
    return created
  }

  return {
    async current(call) {
      const known = await last
      return (known !== null && isFresh(known) ? known : await create(call)).text
    },
    async rotate(call) {
      await transaction({ gateway }, call, async () => {
        for (const { id, name, revoked } of gateway.state().tokens.values())
          if (name === NAME && !revoked) await tokens.revoke.run(call, { id })
      })
    },
  }
}
