/** The object kinds that the scheduler acts on. Each dialect (compatibility API) defines its own kinds. */
import type { Config } from '../model/config.ts'
import type { Service } from '../model/service.ts'
import type { Volume } from '../model/volume.ts'
import { defineKind } from './kind.ts'

export const CONFIG_KIND = defineKind<never, Config>('config')
export const SERVICE_KIND = defineKind<never, Service>('service')
export const VOLUME_KIND = defineKind<never, Volume>('volume')
/** A tenant's fair-share settings. `shareObjectOf` gives the object's name. */
export const SHARE_KIND = defineKind('share')
/** The reserved resources of a node. The object's name is the node's id. */
export const RESERVATION_KIND = defineKind('reservation')
