/** Parses the bodies of `exec/create` and `exec/start`. Pure. */
import * as z from 'zod'
import { type Failure, invalid } from '../../../diagnostics/errors.ts'
import type { Container } from '../model/containers.ts'
import type { StreamConfig } from '../protocol/hijack.ts'
import type { ExecRequest, Run } from './exec-table.ts'

const flag = z.boolean().nullish()

/** Unknown fields are ignored, as in Docker. */
const BODY = z.object({
  Cmd: z.array(z.string()).min(1),
  Env: z.array(z.string()).nullish(),
  User: z.string().nullish(),
  WorkingDir: z.string().nullish(),
  Tty: flag,
  AttachStdin: flag,
  AttachStdout: flag,
  AttachStderr: flag,
  Privileged: flag,
})

/** Rows and columns. */
const SIZE = z.tuple([z.number().int().min(0), z.number().int().min(0)]).nullish()

const START = z.object({ Detach: flag, Tty: flag, ConsoleSize: SIZE }).nullish()

export type ReadExec = { readonly request: ExecRequest; readonly streams: StreamConfig }

/** Throws E_INVALID. */
export const readExec = (body: unknown, { pod, containerName }: Container): ReadExec => {
  const read = BODY.safeParse(body)
  if (!read.success) {
    const [issue] = read.error.issues
    if (issue?.path[0] === 'Cmd') throw invalid('No exec command specified')
    throw toFailure(read.error)
  }
  const { Cmd, Env, User, WorkingDir, Tty, AttachStdin, AttachStdout, AttachStderr, Privileged } = read.data
  return {
    request: {
      type: 'exec',
      pod: pod.id,
      container: containerName,
      command: Cmd,
      env: Object.fromEntries((Env ?? []).map(parseVariable)),
      tty: Tty === true,
      ...(isNonEmpty(User) ? { user: User } : {}),
      ...(isNonEmpty(WorkingDir) ? { workingDir: WorkingDir } : {}),
      ...(Privileged === true ? { privileged: true } : {}),
    },
    streams: {
      tty: Tty === true,
      stdin: AttachStdin === true,
      stdout: AttachStdout === true,
      stderr: AttachStderr === true,
    },
  }
}

type ReadStart = {
  readonly isDetached: boolean
  readonly streams: StreamConfig
  readonly size: Run['size']
}

/**
 * Parses the body of `exec/start`. `created` has the streams from `exec/create`. Only the start's `Tty` decides whether
 * the output is raw or multiplexed. In raw mode, Docker drops the stderr of a command that has no TTY.
 */
export const readStart = (body: unknown, created: StreamConfig): ReadStart => {
  const read = START.safeParse(body)
  if (!read.success) throw toFailure(read.error)
  const { Detach, Tty, ConsoleSize } = read.data ?? {}
  const tty = Tty === true
  const [rows = 0, columns = 0] = ConsoleSize ?? []
  return {
    isDetached: Detach === true,
    streams: { ...created, tty, stderr: created.stderr && !tty },
    size: tty && columns > 0 && rows > 0 ? { columns, rows } : null,
  }
}

const toFailure = ({ issues: [issue] }: z.ZodError): Failure => {
  const field = issue?.path.join('.') ?? ''
  return invalid(`${field === '' ? 'the body' : field}: ${issue?.message ?? 'not understood'}`)
}

const isNonEmpty = (text: string | null | undefined): text is string => text != null && text !== ''

const parseVariable = (text: string): readonly [name: string, value: string] => {
  const at = text.indexOf('=')
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}
