/** The operator API on a small cluster with one framework. Requests go to its routes without a server. */

import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { createOperations } from '../../../../../node/api/operations/operations.ts'
import type { Reply } from '../../../../../node/api/requests/reply.ts'
import type { ApiRequest } from '../../../../../node/api/requests/request.ts'
import { FRAMEWORK_KIND, rowOf } from '../../../../../node/dialects/mesos/model/frameworks.ts'
import { operatorRoutes } from '../../../../../node/dialects/mesos/operator/routes.ts'
import { replyText } from '../../../../../node/peers/forwarding.ts'
import { FRAMEWORK, start as startTasks } from '../tasks/world.ts'

export const operatorWorld = async () => {
  const info = { ...FRAMEWORK, role: 'eng', name: 'spark', hostname: 'box' }
  const tasks = startTasks(info)
  const deps = { ...tasks.deps, operations: createOperations(tasks.deps) }
  await deps.operations.store(FRAMEWORK_KIND).put(tasks.request(), rowOf('f1', info))
  const routes = operatorRoutes(deps)
  const send = async (method: string, path: string, more: Partial<ApiRequest> = {}): Promise<Reply> => {
    const found = routes.find(each => each.method === method && each.path === path)
    if (found === undefined) throw new Error(`there is no ${method} ${path}`)
    const request = { ...tasks.request(), method, path, query: {}, parameters: {}, headers: {}, ...more }
    return (await found.handler(request, {})) as Reply
  }
  const call = async (type: string, more: JsonMap = {}): Promise<JsonMap> => {
    const body = Buffer.from(JSON.stringify({ type, ...more }))
    const reply = await send('POST', '/api/v1', {
      async *bytes() {
        yield body
      },
    })
    const text = await replyText(reply)
    return text === '' ? {} : (JSON.parse(text) as JsonMap)
  }
  const get = async (path: string, query: ApiRequest['query'] = {}): Promise<JsonMap> =>
    JSON.parse(await replyText(await send('GET', path, { query }))) as JsonMap
  return { ...tasks, deps, send, call, get }
}
