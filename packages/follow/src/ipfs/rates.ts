import { formatByteSize, parseByteSize } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { MIN_NODE_RATE } from '@ipfs-cluster/config'
import type { IpfsNodeConfig } from '@ipfs-cluster/config'

/** Bandwidth limits of the embedded node in bytes per second; 0 for no limit. */
export type Rates = Partial<Pick<IpfsNodeConfig, 'uploadRate' | 'downloadRate'>>

/**
 * @param flags - an empty value keeps the saved limit
 * @throws ExitError for an invalid value
 */
export function parseRates(flags: Readonly<Record<'upload-rate' | 'download-rate', string>>): Rates {
  const { 'upload-rate': upload, 'download-rate': download } = flags
  return {
    ...(upload !== '' && { uploadRate: parseRate('--upload-rate', upload) }),
    ...(download !== '' && { downloadRate: parseRate('--download-rate', download) })
  }
}

function parseRate(flag: string, text: string): number {
  try {
    const rate = parseByteSize(text)
    if (rate === 0 || rate >= MIN_NODE_RATE) return rate
  } catch {
    // The error below covers malformed text too.
  }
  const allowed = `a size of at least ${formatByteSize(MIN_NODE_RATE)} for each second, such as 2MB, or 0 for no limit`
  throw new ExitError(`error : ${flag} ${JSON.stringify(text)} is not ${allowed}`)
}

/** Formats limits, such as `upload 2MB/s, download unlimited`; undefined without any limit. */
export function formatRates({ uploadRate = 0, downloadRate = 0 }: Rates = {}): string | undefined {
  const format = (rate: number): string => (rate === 0 ? 'unlimited' : `${formatByteSize(rate)}/s`)
  return uploadRate + downloadRate === 0 ? undefined : `upload ${format(uploadRate)}, download ${format(downloadRate)}`
}
