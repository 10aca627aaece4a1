/** Appends audit events that nodes report, such as failed logins. */

import type { Command, Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { recordNote } from './record.ts'

type AppendNotes = Extract<Command, { type: 'audit/Note' }>

/** The maximum number of notes in one command. A node with more events reports only the count of the rest. */
export const NOTES_MAX = 32

export const appendAuditNotes = (
  tables: Tables,
  { node, notes }: AppendNotes,
  step: ApplyContext,
  requestId: string,
): Refusal | null => {
  if (notes.length > NOTES_MAX)
    return refuse('E_INVALID', `at most ${NOTES_MAX} notes are taken down at once`, { notes: notes.length })
  for (const note of notes)
    if (note.trail !== 'done' && note.trail !== 'tried')
      return refuse('E_INVALID', 'a note belongs to one of the trails')
  for (const note of notes) recordNote(tables, note, { index: step.index, node, requestId })
  return null
}
