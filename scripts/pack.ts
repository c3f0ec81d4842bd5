/** `npm run pack`: creates the npm packages as tarballs, to try them in other projects. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { buildPrograms } from './lib/build.ts'
import { manifests, packPackages } from './lib/pack.ts'
import { root } from './lib/project.ts'

const destination = join(root, 'dist/packages')
await buildPrograms((text) => process.stderr.write(`${text}\n`))
rmSync(destination, { recursive: true, force: true })
const tarballs = await packPackages(manifests(), destination)
process.stdout.write(`${tarballs.length} packages are in ${destination}. In another project:\n\n`)
process.stdout.write(`  npm install ${destination}/*.tgz\n`)
