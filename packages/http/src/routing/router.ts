import findMyWay from 'find-my-way'
import type { HTTPMethod } from 'find-my-way'
import type { Route, RouteDoc } from './route.ts'

const PLACEHOLDER = /\{(\w+)(\.\.\.)?\}/g

/** Route of a request. */
export interface RouteMatch<C> {
  readonly route: Route<C>
  /** Decoded values of the placeholders in its path. */
  readonly params: Readonly<Record<string, string | undefined>>
}

/** Finds routes by method and path. */
export class Router<C> {
  // node:http already limits the length of a path, so the router needs no limit.
  readonly #router = findMyWay({ maxParamLength: Infinity, querystringParser: () => ({}) })
  readonly #methods = new Set<HTTPMethod>()

  constructor(routes: readonly Route<C>[]) {
    for (const route of routes) {
      const methods: HTTPMethod[] = route.supportsHead === true ? [route.method, 'HEAD'] : [route.method]
      this.#router.on(methods, routerPath(route), () => {}, route)
      for (const method of methods) this.#methods.add(method)
    }
  }

  /** @param url - normalized path, with or without a query */
  find(method: string, url: string): RouteMatch<C> | undefined {
    const match = this.#router.find(method as HTTPMethod, url)
    if (match === null) return undefined
    const route = match.store as Route<C>
    return { route, params: withRestName(route, match.params) }
  }

  /** Methods of the routes with a path, in alphabetical order; none for an unknown path. */
  methodsOf(url: string): string[] {
    return [...this.#methods].filter((method) => this.#router.find(method, url) !== null).sort()
  }
}

/** Path of a route in the syntax of find-my-way. */
function routerPath(route: Route<never>): string {
  return route.path.replace(PLACEHOLDER, (_all, name: string, rest?: string) => {
    if (rest !== undefined) return '*'
    const choices = route.pathParameters.find((parameter) => parameter.name === name)?.choices
    return choices === undefined ? `:${name}` : `:${name}(^(?:${choices.join('|')})$)`
  })
}

/** find-my-way calls the rest of a path `*`; the route has a name for it. */
function withRestName({ path }: RouteDoc, params: RouteMatch<never>['params']): RouteMatch<never>['params'] {
  const [, rest] = /\{(\w+)\.\.\.\}$/.exec(path) ?? []
  return rest === undefined ? params : { ...params, [rest]: params['*'] }
}
