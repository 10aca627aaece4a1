/** Stops zod from compiling its schemas with `new Function`, which the Content Security Policy forbids. */
import { config } from 'zod'

config({ jitless: true })
