/** Creates and describes directory trees with tools that are independent of those that copy volumes. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { ATTR } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { must } from '../../harness/run-command.ts'

const SPECIAL = 'special'
const SPARSE_MEGABYTES = 16

const runIn = (directory: string, script: string): string =>
  must('sh', ['-ec', `cd "$1"; ${script}`, 'sh', directory])

/** Adds files with everything that a naive copy loses. */
export const addSpecialFiles = (volume: string): void => {
  need(ATTR)
  runIn(
    volume,
    `mkdir ${SPECIAL}.new; cd ${SPECIAL}.new
    echo owned > owned; chown 1234:5678 owned; chmod 4750 owned
    echo tagged > tagged; setfattr -n user.origin -v lab tagged; setfacl -m user:4321:r tagged
    mkdir sticky; chmod 3777 sticky
    echo linked > linked; ln linked sticky/link; ln -s ../nowhere symlink
    truncate --size ${SPARSE_MEGABYTES}M sparse; echo end >> sparse
    cd ..; mv ${SPECIAL}.new ${SPECIAL}`,
  )
}

/** Lists the type, owner, mode, number of links, extended attributes and checksum of each file. */
export const describeTree = (directory: string): string =>
  runIn(
    directory,
    `find . -printf '%p %y %U:%G %m %l ' \\( -type f -printf '%n\\n' -o -printf '\\n' \\) | sort
    find . -print0 | sort -z | xargs -0 getfattr --no-dereference --dump --match - --encoding hex
    find . -type f -print0 | sort -z | xargs -0 cksum`,
  )

export const describeSpecialFiles = (volume: string): string => {
  const { blocks, size } = statSync(join(volume, SPECIAL, 'sparse'))
  return `${describeTree(join(volume, SPECIAL))}sparse: ${blocks * 512 < size / 4}`
}
