const instances: object[] = []

/**
 * Keeps an instance of a class whose instances are all short-lived. A requested garbage collection that finds none drops
 * their hidden class, and with it the optimized code of every function that uses them: some thirty functions of an
 * import were compiled again after each collection. `node --trace-deopt` reports it as "embedded weak objects cleared".
 */
export function retainShape(instance: object): void {
  instances.push(instance)
}
