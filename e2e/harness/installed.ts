import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { manifests, packPackages } from '../../scripts/lib/pack.ts'
import { root } from '../../scripts/lib/project.ts'
import { unpack } from '../../scripts/lib/tar.ts'

/**
 * Creates a project with the libraries of this repository installed from their tarballs. Works without a registry: their
 * dependencies are links into this repository. Each package gets only the ones that it declares, and no peer dependencies.
 */
export async function installPacked(project: string): Promise<void> {
  const libraries = [...manifests()].filter(([, manifest]) => !('bin' in manifest))
  const tarballs = await packPackages(new Map(libraries), join(project, 'tarballs'))
  const own = new Set(libraries.map(([, { name }]) => name))
  for (const [index, [directory, { name, dependencies = {} }]] of libraries.entries()) {
    const target = join(project, 'node_modules', name)
    unpack(tarballs[index] ?? '', target)
    for (const dependency of Object.keys(dependencies).filter((each) => !own.has(each))) {
      const path = join('node_modules', dependency)
      const nested = join(root, 'packages', directory, path)
      link(existsSync(nested) ? nested : join(root, path), join(target, path))
    }
  }
  link(join(root, 'node_modules/@types/node'), join(project, 'node_modules/@types/node'))
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true })
  symlinkSync(target, path)
}
