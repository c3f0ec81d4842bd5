import type { DocFiles } from './files.ts'
import { lineAt, withoutCode } from './markdown.ts'

/**
 * Patterns of phrases, each with the term to use instead. List only phrases that are never correct: "copies" and "at
 * rest" also have standard meanings. A space matches a line break too.
 */
const RETIRED: readonly (readonly [pattern: string, replacement: string])[] = [
  ['(too few|lacks?|missing) copies', 'under-replicated'],
  ['(number of|minimum of|fewest|how many|with all) copies|copies of (a|the|each|every) pin|copies left', 'replicas'],
  ['(peers?|members?|machines?|nodes?)( that)? (is|are|was|were) (gone|away)', 'down or unreachable'],
  ['majority is gone', 'quorum loss'],
  ['(sub)?folders?', 'directory'],
  ['room on (a|the|its) disk|disk room', 'disk space'],
  ['orderly (stop|shutdown)', 'graceful shutdown'],
  ['clocks? (is|are) off', 'clock skew'],
  ['mend(s|ed|ing)?', 'fix or repair'],
  ['processor time', 'CPU time'],
  ['(CPU|memory|peers?|traffic) at rest', 'idle'],
  ['in a flood|floods? of pins', 'burst or bulk load'],
  ['(access|file|the) rights', 'permissions'],
  ['anew', 'again'],
  ['network split', 'partition'],
  ['pictures?', 'screenshot or diagram'],
  ['walks? (over |of |through )?the pinset', 'scan'],
  ['whoever|somebody', '"you", or the role of the person']
]

/** Fixtures record the output of other programs. */
const EXCLUDED = ['**/node_modules', '**/dist', '**/fixtures']

/**
 * Finds retired phrases outside of code and link targets, in all Markdown files. The generated reference
 * pages extend the check to help texts and error advice.
 *
 * @returns one message for each occurrence, starting with `file:line`
 */
export function retiredPhrases(files: DocFiles): string[] {
  return files.list('**/*.md', EXCLUDED).flatMap((file) => {
    const prose = withoutCode(files.text(file)).replaceAll(/\]\([^()\s]+\)/g, '')
    return RETIRED.flatMap(([pattern, replacement]) =>
      [...prose.matchAll(new RegExp(`\\b(?:${pattern.replaceAll(' ', '(?: |\\n *)')})\\b`, 'gi'))].map(
        ({ 0: phrase, index }) =>
          `${file}:${lineAt(prose, index)}: "${phrase.replaceAll(/\s+/g, ' ')}" is retired; write ${replacement}`
      )
    )
  })
}
