/** Loads the rules into the kernel's packet filter, whole at first, then what changes; and lets the machine forward packets. */
import type { PodPolicy } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { NetworkView } from '../view.ts'
import { allChains, type Chain, forwardChain, inputChain, restoreText } from './iptables-text.ts'
import type { Machine } from './machine.ts'
import type { RunProgram } from './programs.ts'
import { isNewRouter, startRouting } from './router.ts'
import { type Rules, type RulesOptions, rulesOf } from './rules.ts'
import { changesText, isSameBase, wholeText } from './rules-text.ts'

export type Filter = {
  /** Throws Failure. The next call then begins anew. */
  update(view: NetworkView): Promise<void>
  /** The policies of the last successful reload. Empty when the table may be gone. */
  installed(): readonly PodPolicy[]
  /** Why the last reload of nftables failed. Null: it succeeded. */
  failure(): string | null
  /** Shell commands whose output `judge` needs. */
  readonly questions: readonly string[]
  /** Finds out what others have removed, as a restart of the machine's firewall does. The next update puts it back. */
  judge(answers: readonly string[]): FilterState
}

type Parts = Pick<Machine, 'nftProblem' | 'hasZones' | 'hasIptables' | 'hasConntrack'> &
  Pick<RulesOptions, 'holds'>

export const createFilter = (run: RunProgram, parts: Parts): Filter => {
  const hasNft = parts.nftProblem === null
  const iptables = parts.hasIptables ? createIptables(run, hasNft) : null
  let isRouterNew: boolean | null = null
  let loaded: Rules | null = null
  let installed: readonly PodPolicy[] = []
  let failure: string | null = null

  const load = async (former: Rules | null, next: Rules): Promise<void> => {
    if (former !== null && isSameBase(former, next)) {
      const text = changesText(former, next)
      // Changes fail when another program has altered the table. The whole text replaces whatever is there.
      if (
        text === '' ||
        (await run('nft', ['-f', '-'], text).then(
          () => true,
          () => false,
        ))
      )
        return
    }
    await run('nft', ['-f', '-'], wholeText(next))
  }

  const isTableGone = (): Promise<boolean> =>
    run('nft', ['list', 'tables']).then(
      listed => !listed.split('\n').includes(TABLES[0]!),
      () => false,
    )

  const updateNft = async (view: NetworkView, isRouter: boolean): Promise<void> => {
    const { holds, hasConntrack, hasZones } = parts
    const next = rulesOf(view, { holds, refusesWaiting: !hasConntrack, hasZones, isNewRouter: isRouter })
    const former = loaded
    loaded = null
    try {
      await load(former, next)
    } catch (thrown) {
      failure = messageOf(thrown)
      // A failed transaction leaves the former rules in place.
      if (await isTableGone()) installed = []
      throw thrown
    }
    loaded = next
    installed = view.policies
    failure = null
  }

  return {
    async update(view) {
      isRouterNew ??= await isNewRouter(run)
      if (hasNft) await updateNft(view, isRouterNew)
      await iptables?.update(view, isRouterNew)
      startRouting()
    },
    installed: () => installed,
    failure: () => failure,
    questions: [...(hasNft ? ['nft list tables'] : []), ...(iptables?.questions ?? [])],
    judge(answers) {
      const tables = hasNft ? answers[0]!.split('\n') : TABLES
      const missing = TABLES.filter(table => !tables.includes(table))
      if (missing.length > 0) loaded = null
      if (missing.includes(TABLES[0]!)) installed = []
      const rest = iptables?.judge(answers.slice(hasNft ? 1 : 0)) ?? { missing: [], isOutdated: false }
      return {
        missing: [...missing.map(table => `${table} of nftables`), ...rest.missing],
        isOutdated: rest.isOutdated,
      }
    },
  }
}

const TABLES = ['table ip tutti', 'table arp tutti']

type Iptables = {
  /** Throws Failure. */
  update(view: NetworkView, isNewRouter: boolean): Promise<void>
  /** Shell commands whose output `judge` needs. */
  readonly questions: readonly string[]
  judge(answers: readonly string[]): FilterState
}

type FilterState = {
  /** What others have removed. */
  readonly missing: readonly string[]
  /** The machine needs other rules than before. */
  readonly isOutdated: boolean
}

/** Of the table `filter`, as `iptables -S` lists them. */
type Listed = readonly string[]

/** A machine that refuses nothing is left as it is. */
const isOpen = (listed: Listed, { from }: Pick<Chain, 'from'>): boolean =>
  listed.includes(`-P ${from} ACCEPT`) && !listed.some(line => line.startsWith(`-A ${from} `))

/** Keeps Tutti's chains in iptables, where the machine has it. `hasNft`: the other rules are there, and only refusals must be overruled. */
const createIptables = (run: RunProgram, hasNft: boolean): Iptables => {
  let loaded: readonly Chain[] = []
  /** Null: to be looked at again. */
  let loadedText: string | null = null

  const list = async (): Promise<Listed> => (await run('iptables', ['-w', '-S'])).split('\n')
  const hasJump = ({ table, from, name }: Chain): Promise<boolean> =>
    run('iptables', ['-w', '-t', table, '-C', from, '-j', name]).then(
      () => true,
      () => false,
    )

  return {
    async update(view, isNewRouter) {
      if (hasNft && loadedText !== null) return
      const listed = hasNft ? await list() : []
      const chains = hasNft
        ? [forwardChain, inputChain(view)].filter(chain => !isOpen(listed, chain))
        : allChains(view, isNewRouter)
      const text = restoreText(chains)
      if (text === loadedText) return
      loadedText = null
      if (text !== '') await run('iptables-restore', ['-w', '--noflush'], text)
      for (const chain of chains)
        if (!(await hasJump(chain)))
          await run('iptables', ['-w', '-t', chain.table, '-I', chain.from, '-j', chain.name])
      loaded = chains
      loadedText = text
    },
    questions: QUESTIONS.slice(0, hasNft ? 1 : undefined),
    judge(answers) {
      const listed = answers.flatMap(answer => answer.split('\n'))
      const missing = loaded.filter(({ from, name }) => !listed.includes(`-A ${from} -j ${name}`))
      // An engine or firewall that starts later may refuse what was allowed.
      const isRefused = REFUSING.some(
        from => !loaded.some(chain => chain.from === from) && !isOpen(answers[0]!.split('\n'), { from }),
      )
      if (missing.length > 0 || isRefused) loadedText = null
      return { missing: missing.map(({ name }) => `chain ${name} of iptables`), isOutdated: isRefused }
    },
  }
}

const QUESTIONS = ['iptables -w -S', 'iptables -w -t raw -S', 'iptables -w -t nat -S'] as const

const REFUSING = ['FORWARD', 'INPUT'] as const
