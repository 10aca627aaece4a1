/** `tutti shares set`: sets the fair-share weight, guarantee or limit of a namespace or Mesos role. */
import { parseCpu, parseMemory } from '../../../node/api/manifests/quantities.ts'
import type { Resources } from '../../../scheduler/index.ts'
import { argument, type Command, type Flags, option, usage } from '../../command.ts'
import { report } from '../../output/report.ts'

const READERS = {
  cpu: { field: 'cpuMillis', parse: parseCpu },
  memory: { field: 'memoryBytes', parse: parseMemory },
} as const

/** Parses amounts such as `cpu=4,memory=8GiB`. Empty for `none`, and null if the flag is absent. */
const parseAmounts = (flags: Flags, flag: 'guarantee' | 'limit'): Partial<Resources> | null => {
  const text = flags.text(flag)
  if (text === null) return null
  if (text === 'none') return {}
  const amounts: Record<string, number> = {}
  for (const pair of text.split(',')) {
    const [name = '', value = ''] = pair.split('=')
    if (!Object.hasOwn(READERS, name))
      throw usage(`--${flag} must be amounts of cpu and memory, got "${text}"`, {
        try: `--${flag} cpu=4,memory=8GiB, or --${flag} none`,
      })
    const { field, parse } = READERS[name as keyof typeof READERS]
    const parsed = parse(value)
    if (!parsed.ok) throw usage(`${name} of --${flag} ${parsed.message}`)
    amounts[field] = parsed.value
  }
  return amounts
}

const parseWeight = (flags: Flags): number | null => {
  const text = flags.text('weight')
  const weight = Number(text)
  if (text === null || weight > 0) return text === null ? null : weight
  throw usage(`--weight must be a number above 0, got "${text}"`)
}

export const command: Command = {
  arguments: [argument('namespace', 'namespace or Mesos role; "default" covers all without settings', 'one')],
  options: [
    option('--weight <number>', 'relative weight: 2 gives twice the share of 1'),
    option('--guarantee <amounts>', 'guaranteed resources: cpu=4,memory=8GiB, or none'),
    option('--limit <amounts>', 'maximum resources: cpu=8, or none'),
    option('--force', 'allow guarantees beyond the current capacity'),
  ],
  examples: [
    'tutti shares set prod --weight 2',
    'tutti shares set prod --guarantee cpu=4,memory=8GiB',
    'tutti shares set test --limit cpu=8',
  ],
  async run({ args, flags }, session) {
    const [tenant = ''] = args
    const weight = parseWeight(flags)
    const guarantee = parseAmounts(flags, 'guarantee')
    const limit = parseAmounts(flags, 'limit')
    if (weight === null && guarantee === null && limit === null)
      throw usage('there is nothing to change', { try: `tutti shares set ${tenant} --weight 2` })
    const result = await session.client.setShare({
      tenant,
      ...(weight === null ? {} : { weight }),
      ...(guarantee === null ? {} : { guarantee }),
      ...(limit === null ? {} : { limit }),
      ...(flags.is('force') ? { force: true } : {}),
    })
    await report([{ name: tenant, result }], session)
  },
}
