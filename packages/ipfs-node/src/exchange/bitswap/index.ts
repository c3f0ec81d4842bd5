/**
 * @packageDocumentation
 *
 * [Bitswap 1.2.0](https://specs.ipfs.tech/bitswap-protocol/) as a block broker of Helia. Memory is limited for all
 * peers together, as any peer of the public network may connect.
 *
 * @example
 * const exchange = new BitswapExchange({ libp2p, store })
 * await exchange.start()
 * const bytes = await exchange.retrieve(cid, { signal })
 */
export { BitswapExchange } from './exchange.ts'
