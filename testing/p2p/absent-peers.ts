/** IDs of peers that no test runs, by key type. An RSA ID is a hash of its key, so Noise alone cannot verify it. */
export const ABSENT_PEERS = {
  Ed25519: '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5',
  RSA: 'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N'
}
