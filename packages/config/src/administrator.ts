import { stringify } from '@ipfs-cluster/api'
import { replaceIn, requireLocal } from './edit.ts'
import { ConfigError } from './errors.ts'
import { defaultsOf } from './schema/read.ts'
import { writeSection } from './schema/write.ts'
import { accessSection } from './sections/access.ts'
import { parseDocument, parseServiceConfig } from './service-config.ts'

const KEY = 'basic_auth_credentials'

/**
 * Adds an administrator to each API in a service.json, and makes the cluster require credentials. Keeps all other content. Returns the
 * new text; undefined if nothing is missing.
 *
 * @param file - name of the document for error messages
 * @throws ConfigError if the configuration is invalid or remote, or if the administrator already has another password
 */
export function withAdministrator(text: string, name: string, password: string, file: string): string | undefined {
  requireLocal(text, KEY)
  const { api, access } = parseServiceConfig(text, file)
  const original = parseDocument(text)
  let document = original
  for (const [key, { basicAuthCredentials }] of Object.entries(api)) {
    const credentials = { [name]: password, ...basicAuthCredentials }
    if (credentials[name] !== password) {
      throw new ConfigError(
        `${name} already has another password in api.${key}.${KEY}. Remove it there, or pass it with --password-file`
      )
    }
    if (basicAuthCredentials?.[name] !== password) document = replaceIn(document, ['api', key, KEY], credentials)
  }
  if (access === undefined)
    document = replaceIn(document, ['access'], writeSection(accessSection, defaultsOf(accessSection)))
  if (access?.requireCredentials !== true) document = replaceIn(document, ['access', 'require_credentials'], true)
  return document === original ? undefined : stringify(document, 2)
}
