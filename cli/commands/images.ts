/** `tutti images`: lists the images of all nodes, and the workloads that use them. */
import type { ImageView } from '../../node/dialects/native/schema/images.ts'
import { argument, type Command } from '../command.ts'
import { type Column, listCommand } from '../output/list.ts'
import { age, bytes } from '../output/time.ts'

const usersOf = ({ workloads, rollbacks }: ImageView): string | null =>
  [...workloads, ...rollbacks.map(name => `${name} (rollback)`)].join(', ') || null

const columns: readonly Column<ImageView>[] = [
  { title: 'IMAGE', cell: ({ name }) => name.replace(/(sha256:\w{12})\w{52}$/, '$1') },
  { title: 'SIZE', cell: image => bytes(image.bytes) },
  { title: 'AGE', cell: image => age(image.ageMs) },
  { title: 'NODES', cell: image => image.nodes.join(',') },
  { title: 'USED BY', cell: usersOf, as: 'text' },
]

export const command: Command = listCommand(
  argument('text', 'show only images whose name contains this text', 'any'),
  ['tutti images', 'tutti images shop-web', 'tutti images -o json'],
  (texts, { client }) => ({
    name: ({ name }: ImageView) => name,
    fetch: async () =>
      (await client.images()).filter(
        ({ name }) => texts.length === 0 || texts.some(text => name.includes(text)),
      ),
    columns,
    empty: 'no images',
  }),
)
