import { parseByteSize, parseDuration } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useId, useState } from 'preact/hooks'
import { plainText } from '../logic/plain-text.ts'

const FORMAT_HINTS = {
  duration: 'Enter a duration with a unit, such as 30m, 12h or 90d.',
  size: 'Enter a size with a unit, such as 500MB or 2TiB.'
}

const PARSERS = { duration: parseDuration, size: parseSizeWithUnit }

interface FieldProps {
  readonly label: string
  readonly name: string
  readonly value?: string | undefined
  readonly hint?: string | undefined
  readonly placeholder?: string
  readonly type?: 'text' | 'number' | 'url' | 'password' | 'datetime-local' | 'lines'
  /** The required format. A text in another format blocks the submission. */
  readonly format?: keyof typeof PARSERS
  readonly isRequired?: boolean
  /** Smallest value of a number. */
  readonly min?: number
}

/** A labeled input. `value` is only its initial value, so a reload of the screen keeps what was typed. */
export function Field({
  label,
  name,
  value = '',
  hint,
  placeholder,
  type = 'text',
  format,
  min,
  isRequired = false
}: FieldProps): JSX.Element {
  const id = useId()
  const [defaultValue] = useState(value)
  const common = {
    name,
    defaultValue,
    placeholder,
    required: isRequired,
    spellcheck: false,
    'aria-describedby': hint && id
  }
  // The types of Preact accept no union of input types.
  return (
    <div>
      <label>
        {label}
        {type === 'lines' ? (
          <textarea rows={3} {...common} />
        ) : (
          <input
            {...({ type } as object)}
            min={min}
            autocomplete="off"
            onInput={format && (({ currentTarget }) => validate(currentTarget, format))}
            {...common}
          />
        )}
      </label>
      {hint && (
        <p id={id} class="hint">
          {hint}
        </p>
      )}
    </div>
  )
}

/** A bare number means bytes, which is rarely what a person wants. */
function parseSizeWithUnit(text: string): number {
  if (Number(text) > 0) throw new Error('the size has no unit')
  return parseByteSize(text)
}

function validate(input: HTMLInputElement, format: keyof typeof PARSERS): void {
  try {
    if (input.value.trim() !== '') PARSERS[format](input.value.trim())
    input.setCustomValidity('')
  } catch {
    input.setCustomValidity(FORMAT_HINTS[format])
  }
}

/** Values with their labels. */
export type Choices = readonly (readonly [value: string, label: string])[]

interface SelectProps {
  readonly label: string
  readonly name?: string
  readonly value: string
  readonly choices: Choices
  /** If this is set, the caller controls the value. If not, `value` is only the initial value. */
  readonly onChange?: (value: string) => void
}

/** A labeled dropdown. The choices always include `value`, so that saving a form never changes an unlisted value. */
export function Select({ label, name, value, choices, onChange }: SelectProps): JSX.Element {
  const [own, setOwn] = useState(value)
  const id = useId()
  const all = choices.some(([each]) => each === value) ? choices : [...choices, [value, value] as const]
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        name={name}
        value={onChange ? value : own}
        onChange={({ currentTarget }) => (onChange ?? setOwn)(currentTarget.value)}
      >
        {all.map(([each, text]) => (
          <option key={each} value={each}>
            {plainText(text, 60)}
          </option>
        ))}
      </select>
    </div>
  )
}

/** Returns choices whose labels equal their values. With `emptyLabel`, an empty choice comes first. */
export function choicesOf(values: readonly string[], emptyLabel?: string): Choices {
  const choices = values.map((value) => [value, value] as const)
  return emptyLabel === undefined ? choices : [['', emptyLabel], ...choices]
}

export function Checkbox({
  label,
  name,
  isChecked = false,
  isRequired = false
}: {
  label: string
  name: string
  isChecked?: boolean
  /** True for a confirmation, without which the form cannot be submitted. */
  isRequired?: boolean
}): JSX.Element {
  return (
    <label class="choice">
      <input type="checkbox" name={name} defaultChecked={isChecked} required={isRequired} />
      {label}
    </label>
  )
}
