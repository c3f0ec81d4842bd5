/** `npm run proto`: generates the code for all `.proto` files. A unit test checks that it is current. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './lib/project.ts'
import { generateProtobuf } from './lib/protobuf.ts'

for (const [path, content] of await generateProtobuf()) writeFileSync(join(root, path), content)
