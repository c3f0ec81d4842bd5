/**
 * Runs the scripts that need a network of their own. If a reproduction in docs/upstream no longer prints its symptom, the
 * library has been fixed.
 */
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { Namespace } from '../harness/namespace.ts'
import { findExamples, isRunHere, isIsolated, outputPattern } from './examples.ts'
import { runScript, temporaryProject } from './scripts.ts'

needs('namespaces').describe('ts and js examples', () => {
  it.each(findExamples('ts', 'js').filter(isIsolated).filter(isRunHere))('runs $place', async (example) => {
    await using namespace = await Namespace.open()
    // mDNS needs a route for multicast.
    namespace.run('ip', 'route', 'add', '224.0.0.0/4', 'dev', 'lo')
    using project = temporaryProject()
    const outcome = await runScript(example, { cwd: project.path, prefix: namespace.prefix })
    expect(outcome).toEqual({ code: 0, stdout: expect.stringMatching(outputPattern(example)), stderr: '' })
  })
})
