/** The help topics: `tutti help TOPIC` shows a page of the manual. Each section of the manual is a folder of `cli/docs/`. */
import { readdirSync, readFileSync } from 'node:fs'

const MANUAL = new URL('./docs/', import.meta.url)

/** In reading order. */
const SECTIONS = ['getting-started', 'guides', 'concepts', 'reference', 'operations'] as const

/** Topic names of released versions, and the pages that replaced them. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['failover', 'region-failover'],
  ['metrics', 'observability'],
  ['output', 'logging'],
  ['processes', 'host-commands'],
  ['sharing', 'quotas'],
  ['spikes', 'cluster-autoscaling'],
])

export type Topic = { readonly name: string; readonly title: string }

const listPages = (): ReadonlyMap<string, URL> =>
  new Map(
    SECTIONS.flatMap(section =>
      readdirSync(new URL(`${section}/`, MANUAL))
        .filter(file => file.endsWith('.md'))
        .map(file => [file.slice(0, -'.md'.length), new URL(`${section}/${file}`, MANUAL)] as const),
    ),
  )

/** Returns the Markdown of a topic, or null if there is no such topic. */
export const pageOf = (topic: string): string | null => {
  const page = listPages().get(ALIASES.get(topic) ?? topic)
  return page === undefined ? null : readFileSync(page, 'utf8')
}

export const topicNames = (): readonly string[] => [...listPages().keys()].sort()

export const topics = (): readonly Topic[] =>
  topicNames().map(name => ({ name, title: (pageOf(name) ?? '').split('\n')[0]?.replace(/^# /, '') ?? '' }))
