import { ExitError, string } from '@ipfs-cluster/cli-kit'

export const encodingFlag = string({
  default: 'text',
  choices: ['text', 'json'],
  summary: 'output format: text or json'
})

/** @throws ExitError for an unknown format */
export function isJson(encoding: string): boolean {
  if (encoding !== 'text' && encoding !== 'json') throw new ExitError('error : --enc must be one of text, json')
  return encoding === 'json'
}
