/** The result of one check of `tutti doctor`. */
export type Diagnosis = {
  readonly check: string
  readonly state: 'ok' | 'warning' | 'failure'
  readonly text: string
  /** A suggested fix, or null if nothing needs to be done. */
  readonly try: string | null
}

type Builder = (check: string, text: string, hint: string) => Diagnosis

export const ok = (check: string, text: string): Diagnosis => ({ check, state: 'ok', text, try: null })

export const warning: Builder = (check, text, hint) => ({ check, state: 'warning', text, try: hint })

export const failure: Builder = (check, text, hint) => ({ check, state: 'failure', text, try: hint })
