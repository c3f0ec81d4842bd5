/**
 * @packageDocumentation
 *
 * Runs the controllers of a peer. Start with {@link Controller}.
 */
export { ControllerRuntime } from './controller-runtime.ts'
export type * from './interface.ts'
