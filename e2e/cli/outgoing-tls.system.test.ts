import { needs } from '../../scripts/jest/needs.ts'
import { testOutgoingTls } from './outgoing-tls.shared.ts'

needs('namespaces', 'openssl').describe('outgoing TLS with a private authority', () => {
  testOutgoingTls(['SSL_CERT_FILE'])
})
