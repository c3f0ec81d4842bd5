/** The web console of a peer. Everything that it does is a route of the REST API, called by the typed client. */
import { render } from 'preact'
import { App } from './app.tsx'
import { followChanges } from './state/live.ts'
import { completeOidcLogin } from './state/oidc.ts'
import { loadTheme } from './state/theme.ts'
import { isUploading } from './state/uploads.ts'
import './style.css'

loadTheme()
addEventListener('beforeunload', (event) => {
  if (isUploading()) event.preventDefault()
})
void completeOidcLogin().then(() => {
  followChanges()
  render(<App />, document.body)
})
