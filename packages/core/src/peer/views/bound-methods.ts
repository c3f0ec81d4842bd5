/** Methods that change nothing, bound to their object. */
export function reads<K extends string, T extends Record<K, (...args: never[]) => unknown>>(
  target: T,
  ...names: K[]
): Pick<T, K> {
  return Object.fromEntries(names.map((name) => [name, target[name].bind(target)])) as Pick<T, K>
}
