/** Choices of the user that are kept in the browser. */
type Preference = 'theme' | 'shortcuts' | 'gateway'

/** @returns an empty text if nothing was chosen */
export function readPreference(name: Preference): string {
  return localStorage.getItem(`ipfs-cluster.${name}`) ?? ''
}

export function writePreference(name: Preference, value: string): void {
  localStorage.setItem(`ipfs-cluster.${name}`, value)
}
