/**
 * A placeholder for the pod's IP address in commands and environment variables. The docker runtime learns the address
 * only when it starts the pod. Pure.
 */
import type { ContainerRun } from './runtime.ts'

export const POD_ADDRESS = '{{tutti.pod-address}}'

/** Substitutes the placeholder. `findAddress` is called only if the run contains it. */
export const withPodAddress = async (
  run: ContainerRun,
  findAddress: () => Promise<string>,
): Promise<ContainerRun> => {
  const { spec, env, secretEnv = {} } = run
  const { command, entrypoint = [], env: own } = spec
  const values = [...command, ...entrypoint, ...[own, env, secretEnv].flatMap(Object.values<string>)]
  if (!values.some(text => text.includes(POD_ADDRESS))) return run
  const address = await findAddress()
  const substitute = (text: string): string => text.replaceAll(POD_ADDRESS, address)
  const all = (variables: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
    Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, substitute(value)]))
  return {
    ...run,
    env: all(env),
    ...(run.secretEnv === undefined ? {} : { secretEnv: all(secretEnv) }),
    spec: {
      ...spec,
      env: all(own),
      command: command.map(substitute),
      ...(spec.entrypoint === undefined ? {} : { entrypoint: entrypoint.map(substitute) }),
    },
  }
}
