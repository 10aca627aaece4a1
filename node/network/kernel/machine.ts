/** Finds out what this machine can do for a network of pods, before it changes anything. */
import { accessSync, constants } from 'node:fs'
import { createServer, isIPv4, type Server } from 'node:net'
import { messageOf } from '../../diagnostics/errors.ts'
import { isInContainer, seesEngine } from '../../runtime/engine/containerized-node.ts'
import { TUNNEL } from './names.ts'
import { hasLink } from './proc.ts'
import { PROGRAM_FOLDERS, type RunProgram } from './programs.ts'
import { SAMPLE } from './rules.ts'
import { REMOVAL, wholeText } from './rules-text.ts'

export type MachineFacts = {
  /** False: `--network off`. */
  readonly isWanted: boolean
  /** All members are on this machine. */
  readonly isOneMachine: boolean
  /** Where other machines reach this node. */
  readonly address: string
  /** Pods run on this very machine, as far as the engine's address tells. */
  readonly isEngineLocal: boolean
  readonly hasEngine: boolean
}

export type Machine = {
  /** Of the link to other machines. */
  readonly uplinkMtu: number
  /** Why it forwards connections to services by the program only. Null: rules of the kernel do it. */
  readonly nftProblem: string | null
  /** As in the rules. Kernels are built with or without. */
  readonly hasZones: boolean
  readonly hasIptables: boolean
  readonly hasConntrack: boolean
  readonly hasWireguard: boolean
  /** Another node of this machine may have the network from now on. */
  release(): void
}

type Link = {
  readonly mtu: number
  readonly addr_info?: readonly { readonly local?: string }[]
}

/** A text: why pods of this node have only ports of it, as what it would take to do better. */
export const findMachine = async (facts: MachineFacts, run: RunProgram): Promise<Machine | string> => {
  const { isWanted, isOneMachine, address, isEngineLocal, hasEngine } = facts
  if (!isWanted) return 'this node was started with --network off'
  if (isOneMachine) return 'this node has no address that other machines reach'
  if (process.platform !== 'linux') return 'this needs Linux'
  if (process.getuid?.() !== 0) return 'Tutti does not run as root'
  if (!isEngineLocal) return 'the container engine is on another machine'
  if (hasEngine && isInContainer() && !seesEngine())
    return 'Tutti runs in a container: it needs --pid host and --network host'
  if (!isIPv4(address)) return `the address of this node, ${address}, is not an IPv4 address`
  if (!hasProgram('ip') || !hasProgram('bridge') || !hasProgram('nsenter'))
    return 'a program is missing: install iproute2 and util-linux'
  const zonesProblem = await nftProblem(run, true)
  const nft = zonesProblem === null ? null : await nftProblem(run, false)
  const hasIptables = hasProgram('iptables')
  if (nft !== null && !hasIptables) return `nothing could keep strangers away from the pods: ${nft}`
  try {
    const links = JSON.parse(await run('ip', ['-j', 'address', 'show'])) as readonly Link[]
    const uplink = links.find(({ addr_info = [] }) => addr_info.some(({ local }) => local === address))
    if (uplink === undefined) return `${address} is not on this machine, so tunnels do not reach it`
    if (!hasLink(TUNNEL)) await run('ip', ['-batch', '-'], TRIAL)
    const lock = await takeLock()
    if (lock === null) return 'another node of this machine has the network'
    return {
      uplinkMtu: uplink.mtu,
      nftProblem: nft,
      hasZones: zonesProblem === null,
      hasIptables,
      hasConntrack: hasProgram('conntrack'),
      hasWireguard: hasProgram('wg') && (await hasWireguard(run)),
      release: () => void lock.close(),
    }
  } catch (thrown) {
    return `this machine refuses a tunnel: ${messageOf(thrown)}`
  }
}

/** Leaves nothing behind. */
const TRIAL = `link add tuttitry type vxlan id 7702 dstport 7702
link del tuttitry
`

/** The whole set of rules, under another name and removed in the same transaction. */
const nftProblem = async (run: RunProgram, hasZones: boolean): Promise<string | null> => {
  if (!hasProgram('nft')) return 'install nftables'
  const text = `${wholeText({ ...SAMPLE, hasZones })}${REMOVAL}`.replace(
    /(?<=\b(ip|arp) )tutti\b/g,
    'tuttitry',
  )
  return run('nft', ['-f', '-'], text).then(() => null, messageOf)
}

const hasWireguard = (run: RunProgram): Promise<boolean> =>
  run('ip', ['-batch', '-'], 'link add tuttitry type wireguard\nlink del tuttitry\n').then(
    () => true,
    () => false,
  )

const hasProgram = (name: string): boolean =>
  PROGRAM_FOLDERS.some(folder => {
    try {
      accessSync(`${folder}/${name}`, constants.X_OK)
      return true
    } catch {
      return false
    }
  })

/** Held as long as the process lives. The kernel keeps such names apart for each network namespace. */
export const takeLock = (): Promise<Server | null> =>
  new Promise(resolve => {
    const server = createServer(socket => socket.destroy())
    server.once('error', () => resolve(null))
    server.listen('\0tutti-network', () => resolve(server.unref()))
  })
