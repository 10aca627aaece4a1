/**
 * An isolated network on this machine: a bridge, firewalled so that no packet leaves it, and network namespaces
 * attached by veth pairs. Needs root on Linux. Leftovers of an earlier process with the same name are removed first.
 */

import { NETWORK_TOOLS } from './prerequisites/catalog.ts'
import { need, needRoot } from './prerequisites/prerequisite.ts'
import { attempt, must } from './run-command.ts'

const INSIDE = 'eth0'

/** A veth pair that attaches one namespace to the bridge. Its end in the namespace is called `eth0`. */
export type Cable = {
  readonly namespace: string
  /** The name of the host-side end. */
  readonly link: string
}

export class Bridge {
  readonly name: string
  /** The first three octets of the addresses. The bridge itself has `.254`. */
  readonly network: string
  readonly #cables: Cable[] = []

  private constructor(name: string, network: string) {
    this.name = name
    this.network = network
  }

  static open(name: string, network: string): Bridge {
    needRoot()
    need(NETWORK_TOOLS)
    const bridge = new Bridge(name, network)
    bridge.#remove()
    must('ip', ['link', 'add', name, 'type', 'bridge'])
    must('ip', ['addr', 'add', `${network}.254/24`, 'dev', name])
    must('ip', ['link', 'set', name, 'up'])
    must('iptables', ['-w', '-I', 'FORWARD', '1', '-i', name, '-o', name, '-j', 'ACCEPT'])
    must('iptables', ['-w', '-I', 'FORWARD', '1', '-i', name, '!', '-o', name, '-j', 'REJECT'])
    return bridge
  }

  /** Creates the namespace and attaches it, without an address. */
  connect(cable: Cable): void {
    const { namespace, link } = cable
    attempt('ip', ['netns', 'del', namespace])
    must('ip', ['netns', 'add', namespace])
    this.#cables.push(cable)
    must('ip', ['link', 'add', link, 'type', 'veth', 'peer', 'name', INSIDE, 'netns', namespace])
    must('ip', ['link', 'set', link, 'master', this.name, 'up'])
    must('ip', ['-n', namespace, 'link', 'set', INSIDE, 'up'])
    must('ip', ['-n', namespace, 'link', 'set', 'lo', 'up'])
  }

  /** Idempotent and synchronous, so that it also works in an exit handler. The caller must stop all processes first. */
  close(): void {
    for (const { namespace } of this.#cables) attempt('ip', ['netns', 'del', namespace])
    for (const { link } of this.#cables.splice(0)) attempt('ip', ['link', 'del', link])
    this.#remove()
  }

  #remove(): void {
    attempt('iptables', ['-w', '-D', 'FORWARD', '-i', this.name, '-o', this.name, '-j', 'ACCEPT'])
    attempt('iptables', ['-w', '-D', 'FORWARD', '-i', this.name, '!', '-o', this.name, '-j', 'REJECT'])
    attempt('ip', ['link', 'del', this.name])
  }
}

/** Sets the link down or up. No packet notifies either side. */
export const plug = ({ link }: Cable, isIn: boolean): void => {
  must('ip', ['link', 'set', link, isIn ? 'up' : 'down'])
}

/** Replaces the address of the inner end, as a DHCP server would. */
export const setAddress = ({ namespace }: Cable, address: string): void => {
  const gateway = `${address.replace(/\.\d+$/, '')}.254`
  must('ip', ['-n', namespace, 'addr', 'flush', 'dev', INSIDE])
  must('ip', ['-n', namespace, 'addr', 'add', `${address}/24`, 'brd', '+', 'dev', INSIDE])
  must('ip', ['-n', namespace, 'route', 'replace', 'default', 'via', gateway])
}
