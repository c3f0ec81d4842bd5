import { useRef, useState } from 'preact/hooks'

/** Returns whether a task is running, and a function that runs a task unless one is. */
export function useBusy(): [isBusy: boolean, run: (task: () => Promise<unknown>) => void] {
  const [isBusy, setIsBusy] = useState(false)
  // The state changes only with the next rendering, and a second event can come before that.
  const running = useRef(false)
  const set = (value: boolean): void => {
    running.current = value
    setIsBusy(value)
  }
  const run = (task: () => Promise<unknown>): void => {
    if (running.current) return
    set(true)
    void task().finally(() => set(false))
  }
  return [isBusy, run]
}
