import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { LISTEN_FORMS, LISTEN_SETTINGS, tryListening } from '../network/addresses.shared.ts'
import type { ListenForm } from '../network/addresses.shared.ts'

needs('go-release').describe('the Go release', () => {
  const settings = Object.entries(LISTEN_SETTINGS).filter(([variable]) => !variable.includes('IPFSNODE'))

  it.each(settings)(
    'serves no form of %s that we refuse, except for plain HTTP at addresses of other transports',
    async (variable, working) => {
      const refused = (Object.keys(LISTEN_FORMS) as ListenForm[]).filter(
        (form) => !working.includes(form) && !(working.includes('http') && LISTEN_FORMS[form][0].endsWith('/ws'))
      )
      const outcomes = await tryListening(variable, ['ip4', ...refused], pathOf('go-release'))
      // Its metrics endpoint opens a TCP port for a UDP address.
      expect(Object.keys(outcomes).filter((form) => outcomes[form] === 'works')).toEqual(
        variable.includes('METRICS') ? ['ip4', 'quic'] : ['ip4']
      )
    }
  )
})
