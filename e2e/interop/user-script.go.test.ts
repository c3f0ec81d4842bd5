import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { Namespace } from '../harness/namespace.ts'
import { runScript } from '../cli/user-script.shared.ts'

needs('bash', 'jq', 'go-release').it('a typical user script works with the Go release', async () => {
  await using namespace = await Namespace.open()
  await runScript('go', pathOf('go-release'), namespace)
})
