import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { goTo } from '../state/route.ts'
import { screenLabel } from '../state/screens.ts'
import type { ScreenName } from '../state/screens.ts'
import { areShortcutsOn } from '../state/shortcuts.ts'

/** Screens by the key that follows `g`. */
const SCREEN_KEYS: Readonly<Partial<Record<ScreenName, string>>> = {
  overview: 'o',
  pins: 'p',
  add: 'a',
  peers: 'e',
  logs: 'l',
  settings: 's'
}

/** Installs the keyboard shortcuts. Every function is also available through the standard keys of a browser. */
export function Shortcuts({ screens }: { screens: readonly ScreenName[] }): JSX.Element {
  const help = useRef<HTMLDialogElement>(null)
  useEffect(() => {
    let isAfterG = false
    const onKey = (event: KeyboardEvent): void => {
      const { key, target, ctrlKey, metaKey, altKey } = event
      if (!areShortcutsOn.value || ctrlKey || metaKey || altKey || isField(target) || help.current?.open) return
      const wasAfterG = isAfterG
      isAfterG = key === 'g'
      const screen = screens.find((name) => SCREEN_KEYS[name] === key)
      if (wasAfterG && screen !== undefined) goTo(screen === 'overview' ? '' : screen)
      else if (key === '/') focusSearch()
      else if (key === '?') help.current?.showModal()
      else if (key === 'j' || key === 'k') focusRow(key === 'j' ? 1 : -1)
      else return
      event.preventDefault()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [screens])
  return (
    <dialog ref={help} aria-labelledby="keys">
      <h2 id="keys">Keyboard shortcuts</h2>
      <dl class="keys">
        <Keys keys="/" meaning="Search pins" />
        <Keys keys="j k" meaning="Next or previous row" />
        <Keys keys="Enter" meaning="Open the selected row" />
        {screens
          .filter((name) => name in SCREEN_KEYS)
          .map((name) => (
            <Keys key={name} keys={`g ${SCREEN_KEYS[name] ?? ''}`} meaning={`Go to ${screenLabel(name)}`} />
          ))}
        <Keys keys="?" meaning="Show keyboard shortcuts" />
      </dl>
      <form method="dialog">
        <button type="submit">Close</button>
      </form>
    </dialog>
  )
}

function Keys({ keys, meaning }: { keys: string; meaning: string }): JSX.Element {
  return (
    <>
      <dt>
        <kbd>{keys}</kbd>
      </dt>
      <dd>{meaning}</dd>
    </>
  )
}

function isField(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && target.closest('input, textarea, select, dialog') !== null
}

function focusSearch(): void {
  const field = document.querySelector<HTMLInputElement>('input[type=search]')
  if (field !== null) return field.focus()
  goTo('pins')
  // The search field exists only after the screen has loaded.
  const observer = new MutationObserver(() => {
    const search = document.querySelector<HTMLInputElement>('input[type=search]')
    if (search === null) return
    observer.disconnect()
    search.focus()
  })
  observer.observe(document.body, { childList: true, subtree: true })
}

/** Moves the focus to the link of the next or previous row of a list. */
function focusRow(step: 1 | -1): void {
  const links = [...document.querySelectorAll('table[data-rows] tr')].flatMap((row) => row.querySelector('a') ?? [])
  const current = links.findIndex((link) => link === document.activeElement)
  links[current === -1 ? 0 : Math.min(links.length - 1, Math.max(0, current + step))]?.focus()
}
