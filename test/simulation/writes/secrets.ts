/** Draws the writes for a run's secret. Pods get the secret as an environment variable, and it changes occasionally. */
import type { Vault } from '../../../node/secrets/vault.ts'
import type { Command, WorkloadSpec } from '../../../scheduler/index.ts'
import type { Prng } from '../../harness/prng.ts'

export const SECRET = { name: 'login', key: 'password', variable: 'PASSWORD' } as const
/** A marker in every value, so that the checker can search for leaks. */
export const SECRET_MARK = 'open-sesame'

/** The share of writes that change the secret. */
const CHANGE_RATE = 0.08

export class SecretWrites {
  readonly #rng: Prng
  readonly #isUsed: boolean
  #valueCount = 0

  /** `isUsed` says whether the run has a secret. */
  constructor(rng: Prng, isUsed: boolean) {
    this.#rng = rng
    this.#isUsed = isUsed
  }

  isChangeDue(): boolean {
    return this.#isUsed && this.#rng.chance(CHANGE_RATE)
  }

  /**
   * Encrypts a new value, and throws if the vault does. A plaintext label numbers the value, so that checkers can
   * identify it.
   */
  async change(vault: Vault, atMs: number): Promise<Command> {
    const number = ++this.#valueCount
    const data = await vault.seal(SECRET.name, { [SECRET.key]: Buffer.from(`${SECRET_MARK}-${number}`) })
    const spec = { type: 'config', name: SECRET.name, secret: true, data, labels: { number: `${number}` } }
    return { type: 'object/Put', atMs, spec, checkIndex: null } as Command
  }

  /** Adds the secret to an applied workload, as an optional environment variable. */
  used(command: Command): Command {
    if (!this.#isUsed || command.type !== 'workload/Apply') return command
    return { ...command, spec: withSecret(command.spec) }
  }
}

const withSecret = (spec: WorkloadSpec): WorkloadSpec => {
  const source = { name: SECRET.variable, config: SECRET.name, key: SECRET.key, optional: true } as const
  const containers = spec.pod.containers.map(one => ({ ...one, envFrom: [...(one.envFrom ?? []), source] }))
  return { ...spec, pod: { ...spec.pod, containers } }
}
