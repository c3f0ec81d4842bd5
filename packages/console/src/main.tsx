/** The web console of a peer. Everything that it does is a route of the REST API, called by the typed client. */
import { render } from 'preact'
import { App } from './app.tsx'
import { installGuards } from './state/guards.ts'
import { followChanges } from './state/live.ts'
import { completeOidcLogin } from './state/login/oidc.ts'
import { loadTheme } from './state/theme.ts'
import { redeemTicket } from './state/login/ticket.ts'
import './style.css'

loadTheme()
installGuards()
void Promise.all([completeOidcLogin(), redeemTicket()]).then(() => {
  // A link that is pasted into an open tab changes only the fragment, so the page does not load again.
  addEventListener('hashchange', () => void redeemTicket())
  followChanges()
  render(<App />, document.body)
})
