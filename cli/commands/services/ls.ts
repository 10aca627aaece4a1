/** `tutti services`: lists services with their addresses, or the endpoints of one service. */
import type { ServiceTargetView, ServiceView } from '../../../node/dialects/native/schema/services.ts'
import { argument, type Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { type Column, showList, WATCH_OPTION } from '../../output/list.ts'

type Port = ServiceView['ports'][number]

const portText = (port: number, { protocol }: Port): string =>
  protocol === 'udp' ? `${port}/udp` : String(port)

const podsText = ({ ready, wanted, isAsleep, alias, outside }: ServiceView): string => {
  if (alias !== null) return alias
  if (outside.length > 0) return outside.join(', ')
  return isAsleep ? 'asleep' : `${ready}/${wanted} pods`
}

const serviceColumns: readonly Column<ServiceView>[] = [
  { title: 'SERVICE', cell: service => service.name },
  { title: 'ADDRESS', cell: service => service.address },
  { title: 'PORTS', cell: ({ ports }) => ports.map(port => portText(port.port, port)).join(', ') || null },
  {
    title: 'ON EVERY NODE',
    cell: ({ ports }) =>
      ports.flatMap(port => (port.nodePort === null ? [] : portText(port.nodePort, port))).join(', ') || null,
  },
  { title: 'LEADS TO', cell: podsText, as: 'text' },
]

const targetColumns: readonly Column<ServiceTargetView>[] = [
  { title: 'NAME', cell: target => target.name },
  { title: 'NODE', cell: target => target.node },
  { title: 'STATE', cell: target => (target.isReady ? 'ready' : 'waiting'), as: 'state' },
  {
    title: 'ANSWERS ON',
    cell: ({ address, endpoints }) => endpoints.map(endpoint => endpoint.address).join(', ') || address,
  },
  { title: 'REASON', cell: target => target.reason ?? '', as: 'text' },
]

export const command: Command = {
  arguments: [
    argument('service', 'show the endpoints of this service', 'optional', { completes: 'service' }),
  ],
  options: [WATCH_OPTION],
  examples: ['tutti services', 'tutti services web', 'tutti services -o json'],
  isEndless: flags => flags.is('watch'),
  run(call, session) {
    const { client } = session
    const [name] = call.args
    if (name === undefined)
      return showList(
        {
          columns: serviceColumns,
          name: service => service.name,
          empty: 'no services. Each workload has one: tutti run --name web -p 8080:80 IMAGE',
          fetch: client.services,
        },
        call,
        session,
      )
    return showList(
      {
        columns: targetColumns,
        name: target => target.name,
        empty: `${escapeLine(name)} has no endpoints. To see why: tutti explain ${escapeLine(name)}`,
        fetch: () => client.serviceTargets(name),
      },
      call,
      session,
    )
  },
}
