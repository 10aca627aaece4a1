/**
 * Sends one build to the cluster and prints its progress. If the disk is full, the build is retried on the same node
 * after an eviction, then on other nodes.
 */
import type { Readable } from 'node:stream'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { BuildersView, FullDisk } from '../../node/dialects/docker/images/build/schema.ts'
import { readLines } from '../client/http.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { BuildProgress } from './progress.ts'

type Session = Pick<CommandContext, 'client' | 'terminal'> & { readonly builders: BuildersView }

type BuildRequest = {
  /** Names the build in messages. */
  readonly what: string
  /** The nodes that may run the build. Null means any node. */
  readonly nodes: readonly string[] | null
  readonly args: Readonly<Record<string, string>>
  readonly query: Readonly<Record<string, string | number | readonly string[] | null>>
  readonly headers: Readonly<Record<string, string>>
  /** Creates the tar stream of the build context. Called once per attempt. */
  pack(): Readable
}

type Failed = { readonly error: string; readonly fullDisk?: FullDisk }

/** A build that fills the disks of this many nodes is considered too large, and is not retried. */
const NODES_MAX = 3
/** Limits the number of node names in the constraint's regular expression. */
const CHOICES_MAX = 8

/** Throws E_INVALID with the engine's reason, or E_DISK_FULL. */
export const sendBuild = async (session: Session, request: BuildRequest): Promise<void> => {
  const { what, args } = request
  const isPinned = Object.keys(args).some(name => name.startsWith('constraint:'))
  const all = request.nodes ?? session.builders.nodes.map(({ name }) => name)
  const full = new Set<string>()
  for (let nodes = request.nodes; ; ) {
    const failed = await attempt(session, request, nodes)
    if (failed === null) return
    const why = escapeLine(failed.error)
    if (failed.fullDisk === undefined)
      throw new Failure('E_INVALID', { message: `${what} cannot be built`, why })
    const { node, hasEvicted } = failed.fullDisk
    const isRepeated = hasEvicted && !full.has(node)
    full.add(node)
    nodes = isRepeated
      ? [node]
      : isPinned || full.size >= NODES_MAX
        ? []
        : all.filter(name => !full.has(name))
    if (nodes.length === 0)
      throw new Failure('E_DISK_FULL', {
        message: `${what} cannot be built: the disk for images is full on ${escapeLine([...full].join(' and '))}`,
        why,
        try: 'tutti images · tutti doctor',
      })
    const next = isRepeated ? 'again after the eviction of caches and old builds' : 'on another node'
    session.terminal.note(`the disk of ${escapeLine(node)} is full: building ${next}\n`)
  }
}

/** Runs the build once. Returns null on success. */
const attempt = async (
  { client, terminal }: Session,
  { args, query, headers, pack }: BuildRequest,
  nodes: readonly string[] | null,
): Promise<Failed | null> => {
  const constraint =
    nodes === null ? {} : { 'constraint:node': `=/^(${nodes.slice(0, CHOICES_MAX).join('|')})$/` }
  const buildargs = JSON.stringify({ ...args, ...constraint })
  const response = await client.engine('POST', 'build', {
    query: { ...query, buildargs },
    bytes: pack(),
    headers,
  })
  const progress = new BuildProgress()
  for await (const line of readLines(response)) {
    if ((line as Partial<Failed>).error !== undefined) return line as Failed
    for (const text of progress.read(line as object)) terminal.note(`  ${escapeLine(text)}\n`)
  }
  return null
}
