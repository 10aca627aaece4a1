/** What a user does with a Compose project, in terms that Docker Compose and Tutti share. */
import * as assert from 'uvu/assert'
import type { Finished } from '../../harness/run-command.ts'

/** The timeout of every step. It is generous, and only stops a test that hangs. */
export const WITHIN_MS = 300_000

export type Variables = Readonly<Record<string, string>>

/** Each method throws if its command fails, except `run`. */
export type Project = {
  /** The hostname of the project's site, which differs between the platforms. */
  readonly hostname: string
  /** Builds and starts or updates all services. Returns once the site has a trusted certificate. */
  up(variables?: Variables): Promise<void>
  /** A one-off container with the image, environment variables and networks of a service. */
  run(service: string, command: readonly string[]): Promise<Finished>
  /** The standard output of a command in the running container of a service. */
  exec(service: string, command: readonly string[]): Promise<string>
  /** The names of the running services, sorted. */
  listRunning(): Promise<readonly string[]>
  /** The output of all services. */
  readLogs(flags?: readonly string[]): Promise<string>
  restart(): Promise<void>
  remove(): Promise<void>
  /** The number of running containers of the project, according to the engines. */
  countContainers(): number
}

export type ProjectSource = {
  /** The name of the project and of its folder, and the first label of its hostname. */
  readonly name: string
  readonly folder: string
  /** Whether Tutti's user has a token for the project's namespace only. Otherwise the user is an operator of the cluster. */
  readonly isTenant: boolean
}

export const assertSuccess = (command: readonly string[], { code, stdout, stderr }: Finished): string => {
  assert.is(code, 0, `${command.join(' ')} exited with ${code}: ${stdout}${stderr}`)
  return stdout
}
