const instances: object[] = []

/**
 * Keeps an instance of a class whose instances are all short-lived. A requested garbage collection that finds none drops
 * their hidden class, and with it the optimized code of every function that uses them: a sixth of the processor time of
 * an import went into compiling that code again. `node --trace-deopt` reports it as "embedded weak objects cleared".
 */
export function retainShape(instance: object): void {
  instances.push(instance)
}
