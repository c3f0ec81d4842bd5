/** The flags and commands in the advice of a peer, each with the words for the control that does the same. */
const CONTROLS: readonly (readonly [RegExp, string])[] = [
  [/repeat the command with a lower --keep[-\w]*(?:, --keep[-\w]*)*/g, 'lower its “Retention”'],
  [/run "[\w-]+ctl alias rm \S+@([\w-]+)"/g, 'remove version $1'],
  [/run "[\w-]+ctl alias rollback \S+"/g, 'roll back'],
  [
    /, but the request expects \w+\. List its versions with "[^"]+"/g,
    ', so it has changed since you saw it. Try again'
  ],
  [/with "[\w-]+ctl alias show (\S+)"/g, 'on the page of the alias $1'],
  [/with "[\w-]+ctl pin ls \w+"/g, 'on the page of the pin'],
  [/with "[\w-]+ctl denylist ls"/g, 'under “Policies”'],
  [/"[\w-]+ctl pin rm --force \w+"/g, '“Unpin” with “Also remove it for all users and aliases”'],
  [/\bRepeat the command\b/g, 'Try again'],
  [/ with "ls"/g, ' in the list of files'],
  [/repeat the drain with --to-minimum/g, 'let the pins drop to their minimum of replicas'],
  [/ with --to-minimum/g, ''],
  [/, or add content that is not a site with --wrap-with-directory/g, ''],
  [/\buse --revoke\b/g, 'select “Never trust this peer again”'],
  [/\bwith --policy\b/g, 'under “Policy”'],
  [/(?<=\s)--name\b/g, '“Name”'],
  [/(?<=\s)--metadata\b/g, '“Metadata”'],
  [/(?<=\s)--reason\b/g, '“Reason”'],
  [/(?<=\s)--rmin\b/g, '“Minimum replicas”'],
  [/(?<=\s)--rmax\b/g, '“Maximum replicas”'],
  [/(?<=\s)--replication\b/g, 'the number of replicas']
]

/** Rewrites the advice of a peer for the person at the screen. A step that the console lacks keeps its command. */
export function withControls(text: string): string {
  return CONTROLS.reduce((result, [pattern, words]) => result.replace(pattern, words), text)
}
