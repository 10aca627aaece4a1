/** The help topics: `tutti help TOPIC` shows a page of the manual in `cli/docs/`. */
import { readdirSync, readFileSync } from 'node:fs'

const PAGES = new URL('./docs/', import.meta.url)

export type Topic = { readonly name: string; readonly title: string }

/** Returns the Markdown of a topic, or null if there is no such topic. */
export const pageOf = (topic: string): string | null =>
  topicNames().includes(topic) ? readFileSync(new URL(`${topic}.md`, PAGES), 'utf8') : null

export const topicNames = (): readonly string[] =>
  readdirSync(PAGES)
    .filter(file => file.endsWith('.md'))
    .map(file => file.slice(0, -'.md'.length))
    .sort()

export const topics = (): readonly Topic[] =>
  topicNames().map(name => ({ name, title: (pageOf(name) ?? '').split('\n')[0]?.replace(/^# /, '') ?? '' }))
