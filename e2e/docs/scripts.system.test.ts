/**
 * Runs the scripts that `npm test` cannot run. If a reproduction in docs/upstream no longer prints its symptom, the
 * library has been fixed.
 */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { unpackFixtures } from '../../packages/go-datastores/test-suites/fixtures.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { Namespace } from '../harness/namespace.ts'
import { findExamples, isRunHere, isSystemScript, outputPattern } from './examples.ts'
import { runScript, temporaryProject } from './scripts.ts'

needs('namespaces', 'tar').describe('ts and js examples', () => {
  it.each(findExamples('ts', 'js').filter(isSystemScript).filter(isRunHere))('runs $place', async (example) => {
    await using namespace = await Namespace.open()
    // mDNS needs a route for multicast.
    namespace.run('ip', 'route', 'add', '224.0.0.0/4', 'dev', 'lo')
    using project = temporaryProject()
    if (example.page === 'packages/go-datastores/README.md') {
      using fixtures = unpackFixtures('pebble-24')
      cpSync(fixtures.get('pebble-24').location, join(project.path, '.ipfs-cluster/pebble'), { recursive: true })
    }
    const outcome = await runScript(example, { cwd: project.path, prefix: namespace.prefix })
    expect(outcome).toEqual({ code: 0, stdout: expect.stringMatching(outputPattern(example)), stderr: '' })
  })
})
