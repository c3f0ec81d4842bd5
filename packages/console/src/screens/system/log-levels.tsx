import type { JSX } from 'preact'
import { formText } from '../../logic/form-text.ts'
import { client } from '../../state/api.ts'
import { perform } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const LEVELS = ['debug', 'info', 'warn', 'error']

/** Changes how much each component of the peer logs. */
export function LogLevels(): JSX.Element {
  const { value: levels = {} } = useLoaded((signal) => client.value.logLevels({ signal }), [client.value])
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const form = new FormData(event.target)
    const component = formText(form, 'component')
    const level = formText(form, 'level')
    void perform(() => client.value.setLogLevels({ [component]: level }), `${component}: ${level}`)
  }
  return (
    <details>
      <summary>Change log levels</summary>
      <form class="row" onSubmit={submit}>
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
        <button type="submit">Set</button>
      </form>
      <p class="hint">Changes last until the peer restarts.</p>
    </details>
  )
}
