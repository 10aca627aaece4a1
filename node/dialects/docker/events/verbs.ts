/** Events of what clients did with containers without a change of their rows. They come from the audit trail, which all nodes have. Pure. */
import type { EntryChanges, Note, State } from '../../../../scheduler/index.ts'
import { type Container, containersOf } from '../containers/containers.ts'
import type { UntimedEvent } from './objects.ts'
import { attributesOf } from './view-events.ts'

/** By the action in the audit trail. */
const ACTIONS: Readonly<Record<string, (detail: string) => readonly string[]>> = {
  exec: command => [`exec_create: ${command}`, `exec_start: ${command}`],
  attach: () => ['attach'],
  archive: () => ['archive-path'],
  extract: () => ['extract-to-dir'],
  processes: () => ['top'],
  kill: () => ['kill'],
  // The same on nodes without an engine.
  signal: () => ['kill'],
  export: () => ['export'],
}

/** `workload`: of the container. Null: it is about an image, which all namespaces share. */
export type VerbEvent = {
  readonly workload: string | null
  readonly atMs: number
  readonly event: UntimedEvent
}

export const verbEvents = (
  state: State,
  { command }: Pick<EntryChanges, 'command'>,
): readonly VerbEvent[] => {
  if (command.type !== 'audit/Note') return []
  return command.notes.flatMap((note): readonly VerbEvent[] => {
    if (note.target.startsWith(IMAGE)) return imageEvents(note)
    const actions = note.outcome === 'ok' ? ACTIONS[note.action] : undefined
    const found = actions === undefined ? null : containerOf(state, note)
    if (actions === undefined || found === null) return []
    const { container, detail } = found
    return actions(detail).map(Action => ({
      workload: container.pod.workload,
      atMs: note.seenAtMs,
      event: {
        Type: 'container',
        Action,
        Actor: { ID: container.id, Attributes: attributesOf(state, container) },
        scope: 'local',
      },
    }))
  })
}

const IMAGE = 'image/'
/** These are about a name, and the others about an image. */
const BY_NAME = ['pull', 'push']

const imageEvents = ({
  action: Action,
  target,
  detail: id,
  outcome,
  seenAtMs: atMs,
}: Note): readonly VerbEvent[] => {
  if (outcome !== 'ok') return []
  const name = target.slice(IMAGE.length)
  const Actor = BY_NAME.includes(Action)
    ? { ID: name, Attributes: { name: name.replace(/(?:@.*|:[^:/]*)$/s, '') } }
    : { ID: id, Attributes: { name } }
  return [{ workload: null, atMs, event: { Type: 'image', Action, Actor, scope: 'local' } }]
}

const POD = 'pod/'

/** `in log: cat x` stands for a container that is not the first one. */
const containerOf = (
  state: State,
  { target, detail }: Note,
): { readonly container: Container; readonly detail: string } | null => {
  const [id] = target.startsWith(POD)
    ? [...(state.podsBySlot.get(target.slice(POD.length)) ?? [])].slice(-1)
    : []
  const containers = id === undefined ? [] : containersOf(state, state.pods.get(id)!)
  const [, name, rest = detail] = /^in ([^ :]+): (.*)$/s.exec(detail) ?? []
  const container = containers.find(({ containerName }) => containerName === name) ?? containers[0]
  return container === undefined ? null : { container, detail: rest }
}
