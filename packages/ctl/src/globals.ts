import { bool, int, string } from '@ipfs-cluster/cli-kit'
import type { FlagMap } from '@ipfs-cluster/cli-kit'

export const DEFAULT_HOST = '/ip4/127.0.0.1/tcp/9094'

/** Options of all commands. */
export const globals = {
  host: string({
    char: 'l',
    default: DEFAULT_HOST,
    summary: 'REST API address as a multiaddress, host:port or URL. Separate failover addresses with commas'
  }),
  context: string({
    env: 'CLUSTER_CONTEXT',
    summary: 'name of a saved context, which provides the host, token and CA'
  }),
  secret: string({ summary: 'cluster secret in hex (32 bytes). Used only if --host is a libp2p address' }),
  https: bool({ char: 's', summary: 'connect over HTTPS' }),
  'no-check-certificate': bool({ summary: 'skip verification of the TLS certificate (insecure)' }),
  encoding: string({
    aliases: ['enc'],
    default: 'text',
    choices: ['text', 'json', 'table', 'wide', 'csv'],
    summary: 'output format: text, json, table or wide. "pin ls" also supports csv'
  }),
  timeout: int({ char: 't', summary: 'request timeout in seconds (0 for no timeout)' }),
  debug: bool({ char: 'd', summary: 'log requests' }),
  'basic-auth': string({
    env: 'CLUSTER_CREDENTIALS',
    summary: 'credentials as <user>[:<password>]. Implies --https unless --force-http is set'
  }),
  token: string({
    env: 'CLUSTER_TOKEN',
    summary: 'access token. Overrides --basic-auth. Implies --https for remote hosts unless --force-http is set'
  }),
  'key-file': string({
    env: 'CLUSTER_KEY_FILE',
    summary: 'file with your private keys for encryption, instead of the default file of "key add"'
  }),
  'force-http': bool({ char: 'f', summary: 'allow sending credentials over unencrypted HTTP' })
} satisfies FlagMap

export type Globals = typeof globals
