import type { SettingInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Settings of the peer that serves this page: value, origin and meaning. */
export function PeerSettings(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.config({ signal }), [client.value])
  const [search, setSearch] = useState('')
  const isFound = ({ key, doc }: SettingInfo): boolean => `${key} ${doc}`.toLowerCase().includes(search.toLowerCase())
  return (
    <Card title="This peer">
      <div class="search">
        <input
          type="search"
          aria-label="Search"
          placeholder="Search"
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
        />
      </div>
      <Data of={loaded}>
        {(settings) => (
          <table class="wide">
            <thead>
              <tr>
                <th>Setting</th>
                <th>Value</th>
                <th>Set by</th>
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
  return (
    <tr>
      <td>
        {key}
        <div class="note">{doc.replaceAll('`', '')}</div>
      </td>
      <td data-label="Value" class="value">
        {value === '' ? <span class="muted">hidden</span> : <Untrusted text={value} max={500} />}
      </td>
      <td data-label="Set by" class={origin === 'default' ? 'muted' : 'origin'}>
        <span title={origin}>{origin.replace(/^.*[/]|^environment /, '')}</span>
      </td>
    </tr>
  )
}
