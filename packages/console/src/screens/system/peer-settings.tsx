import type { SettingInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'

/** Settings of the peer that serves this page: value, origin and meaning. */
export function PeerSettings(): JSX.Element {
  const t = texts.value.settings
  const loaded = useLoaded((signal) => client.value.config({ signal }), [client.value])
  const [search, setSearch] = useState('')
  const isFound = ({ key, doc }: SettingInfo): boolean => `${key} ${doc}`.toLowerCase().includes(search.toLowerCase())
  return (
    <Card title={t.peer}>
      <div class="search">
        <input
          type="search"
          aria-label={t.find}
          placeholder={t.find}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
      </div>
      <Data of={loaded}>
        {(settings) => (
          <table class="wide">
            <thead>
              <tr>
                <th>{t.setting}</th>
                <th>{t.value}</th>
                <th>{t.origin}</th>
              </tr>
            </thead>
            <tbody>
              {settings.filter(isFound).map((setting) => (
                <SettingRow key={setting.key} setting={setting} />
              ))}
            </tbody>
          </table>
        )}
      </Data>
    </Card>
  )
}

function SettingRow({ setting: { key, value, origin, doc } }: { setting: SettingInfo }): JSX.Element {
  const t = texts.value.settings
  return (
    <tr>
      <td>
        {key}
        <div class="note">{doc.replaceAll('`', '')}</div>
      </td>
      <td data-label={t.value} class="value">
        {value === '' ? <span class="muted">{t.hidden}</span> : <Untrusted text={value} max={500} />}
      </td>
      <td data-label={t.origin} class={origin === 'default' ? 'muted' : 'origin'}>
        <span title={origin}>{origin.replace(/^.*[/]|^environment /, '')}</span>
      </td>
    </tr>
  )
}
