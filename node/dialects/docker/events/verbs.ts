/**
 * Events for client actions that do not change the state, such as exec, attach or pull. They are derived from the audit
 * trail, which all nodes have. Pure.
 */
import { type EntryChanges, type Note, podsOfSlotKey, type State } from '../../../../scheduler/index.ts'
import { type Container, containersOf } from '../model/containers.ts'
import type { UntimedEvent } from './objects.ts'
import { attributesOf } from './view-events.ts'

/** Maps an audit action to Docker's event actions. */
const ACTIONS: Readonly<Record<string, (detail: string) => readonly string[]>> = {
  exec: command => [`exec_create: ${command}`, `exec_start: ${command}`],
  attach: () => ['attach'],
  archive: () => ['archive-path'],
  extract: () => ['extract-to-dir'],
  processes: () => ['top'],
  kill: () => ['kill'],
  // Nodes without an engine record a kill as `signal`.
  signal: () => ['kill'],
  export: () => ['export'],
}

/** `workload` is the container's workload. It is null for an image event, because all namespaces share images. */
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
    const found = actions === undefined ? null : findTarget(state, note)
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
/** Actions whose actor is an image name. For the other actions, the actor is an image ID. */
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

/**
 * Finds the container of an audit note. A detail such as `in log: cat x` names a container other than the pod's first.
 */
const findTarget = (
  state: State,
  { target, detail }: Note,
): { readonly container: Container; readonly detail: string } | null => {
  const pod = target.startsWith(POD) ? podsOfSlotKey(state, target.slice(POD.length)).at(-1) : undefined
  const containers = pod === undefined ? [] : containersOf(state, pod)
  const [, name, rest = detail] = /^in ([^ :]+): (.*)$/s.exec(detail) ?? []
  const container = containers.find(({ containerName }) => containerName === name) ?? containers[0]
  return container === undefined ? null : { container, detail: rest }
}
