import type { JSX } from 'preact'
import { ActionForm } from '../../components/action-button.tsx'
import { formText } from '../../logic/form-text.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const LEVELS = ['debug', 'info', 'warn', 'error']

/** Changes how much each component of the peer logs. */
export function LogLevels(): JSX.Element {
  const { value: levels = {} } = useLoaded((signal) => client.value.logLevels({ signal }), [client.value])
  const submit = async (form: FormData): Promise<string> => {
    const component = formText(form, 'component')
    const level = formText(form, 'level')
    await client.value.setLogLevels({ [component]: level })
    return `${component}: ${level}`
  }
  return (
    <details>
      <summary>Change log levels</summary>
      <ActionForm label="Set" action={submit} done={(text) => text}>
        <label>
          Component
          <select name="component">
            <option value="all">All components</option>
            {Object.entries(levels)
              .sort()
              .map(([component, level]) => (
                <option key={component} value={component}>
                  {component}: {level}
                </option>
              ))}
          </select>
        </label>
        <label>
          Level
          <select name="level">
            {LEVELS.map((level) => (
              <option key={level}>{level}</option>
            ))}
          </select>
        </label>
      </ActionForm>
      <p class="hint">Changes last until the peer restarts.</p>
    </details>
  )
}
