import type { IpfsConnector } from '../interface.ts'

/** Returns a connector with some members replaced. Optional members that the original lacks stay absent. */
export function overrideConnector(ipfs: IpfsConnector, overrides: Partial<IpfsConnector>): IpfsConnector {
  return new Proxy(ipfs, {
    get: (target, name: keyof IpfsConnector): unknown => {
      const member: unknown = Object.hasOwn(overrides, name) ? overrides[name] : target[name]
      return typeof member === 'function' ? member.bind(target) : member
    }
  })
}
