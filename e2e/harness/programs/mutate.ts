/** Import this module first to change the source of a module as it loads. The query of its URL holds a `Mutation`. */
import { registerHooks } from 'node:module'
import { mutatedSource, urlOf } from '../mutation.ts'
import type { Mutation } from '../mutation.ts'

const mutation = Object.fromEntries(new URL(import.meta.url).searchParams) as Mutation
const target = urlOf(mutation).href
const source = mutatedSource(mutation)

registerHooks({ load: (url, context, next) => ({ ...next(url, context), ...(url === target && { source }) }) })
