/** Everything that a test can need besides Node: how to find it, and how to install it. */
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, globSync, statSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { buildCommit, findBuild } from '../earlier-build.ts'
import { root } from '../project.ts'
import type { Tool } from '../tools.ts'
import { findBun, installTool, isInstalled, toolDirectory } from '../tools.ts'

/** Directory, relative to the repository, for tools that Debian does not package. Each has a subdirectory. */
const TOOLS = '.tools'

/** The newest Kubo on conda-forge. The Helm chart and the Compose file can have a later one. */
const KUBO_VERSION = '0.40.1'

/** Full hash of the commit that the gate upgrades from. See docs/dev/releasing.md#the-previous-main. */
const PREVIOUS_MAIN = 'e353678c601c5021edc0d2a4cc3a3c29cd28cc07'

const GO_VERSION = '1.1.6'
const GO_PROGRAMS = ['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow']

/** Appears in the name of a test that `needs` has skipped, the only kind of skip that is allowed. */
export const UNSUPPORTED = 'not available on this platform'

/** A prerequisite that is not met. */
export interface Missing {
  readonly problem: string
  /** Debian packages that fix the problem. */
  readonly packages?: readonly string[]
  /** Shell command that fixes the problem, to run in the repository after `packages` are installed. */
  readonly command?: string
  /** Instructions, if no command can fix the problem unattended. */
  readonly advice?: string
}

type Fix = Omit<Missing, 'problem'>

interface Prerequisite {
  /** False if it cannot exist on this operating system. This is the only reason to skip a test. @default true */
  readonly isPossible?: boolean
  /** Other prerequisites that every test with this one has. */
  readonly implies?: readonly string[]
  /** npm packages that it includes. The test commands install them. */
  readonly tool?: Tool
  /** Builds it from this repository, unless it is built. The test commands do that before they leave the network. */
  build?(): Promise<unknown>
  /** Returns its path (empty if it has none), or the reason why it is not available. */
  locate(): string | Missing
}

const isLinux = process.platform === 'linux'

const PREREQUISITES = {
  linux: { isPossible: isLinux, locate: () => '' },
  'linux-amd64': { isPossible: isLinux && process.arch === 'x64', locate: () => '' },
  bun: {
    isPossible: ['x64', 'arm64'].includes(process.arch),
    tool: 'bun',
    locate: () => findBun() ?? missingTool('bun')
  },
  /** Mounting file systems, and running programs as other users. */
  root: {
    isPossible: isLinux,
    locate: () =>
      process.getuid?.() === 0
        ? ''
        : { problem: 'root is required', advice: 'run the command again with this prefix: sudo -EH env "PATH=$PATH"' }
  },
  /** Network, mount and process namespaces. */
  namespaces: { isPossible: isLinux, implies: ['root'], locate: locateNamespaces },
  /** File systems in images. Python makes the system call that cuts their power. */
  'loop-devices': { implies: ['namespaces', 'python'], locate: locateLoopDevices },
  // Kubo and Go peers probe the network for gateways, so they only run in a namespace.
  kubo: { implies: ['namespaces'], locate: locateKubo },
  'go-release': { implies: ['namespaces'], locate: locateGoRelease },
  chromium: {
    tool: 'browser',
    locate: () =>
      ['chromium', 'google-chrome', 'google-chrome-stable', 'chromium-browser'].map(findProgram).find(Boolean) ?? {
        problem: 'chromium is not on PATH',
        packages: ['chromium']
      }
  },
  acl: { ...debian('acl', 'getfacl', 'setfacl'), isPossible: isLinux },
  age: debian('age'),
  zstd: debian('zstd'),
  rsync: debian('rsync'),
  bash: debian('bash'),
  bindfs: { ...debian('bindfs'), implies: ['root'] },
  curl: debian('curl'),
  exfat: {
    ...programs(['mount.exfat-fuse', 'mkfs.exfat'], { packages: ['exfat-fuse', 'exfatprogs'] }),
    implies: ['loop-devices']
  },
  faketime: { ...debian('faketime'), isPossible: isLinux },
  /** The Python of the system, with the bindings for FUSE. */
  fusepy: { implies: ['namespaces'], locate: locateFusepy },
  garage: { ...programs(['garage'], condaForge('garage', 'garage=2.2.0')), implies: ['namespaces'] },
  helm: programs(['helm'], condaForge('helm', 'kubernetes-helm=4.2.0')),
  jq: debian('jq'),
  /** The programs of a Kubernetes node, or the cluster in `IPFS_CLUSTER_KUBECONFIG`. */
  kubernetes: { implies: ['linux-amd64', 'namespaces', 'helm', 'jq', 'openssl'], locate: locateKubernetes },
  'kubernetes-validate': programs(['kubernetes-validate'], pypi('kubernetes-validate', '1.37.0')),
  minio: { ...programs(['minio'], condaForge('minio', 'minio-server=2025.01.20.14.49.07')), implies: ['namespaces'] },
  nftables: { ...debian('nftables', 'nft'), isPossible: isLinux },
  nginx: debian('nginx-light', 'nginx'),
  'oidc-provider': toolFile('browser', 'oidc-provider.ts'),
  'openapi-python-client': programs(['openapi-python-client'], pypi('openapi-python-client', '0.29.1')),
  openssl: debian('openssl'),
  'pinning-service-compliance': {
    ...toolFile('compliance', 'node_modules/.bin/pinning-service-compliance'),
    implies: ['pinning-service-spec']
  },
  'pinning-service-spec': { locate: locatePinningServiceSpec },
  podman: {
    ...programs(['podman', 'podman-compose', 'mmdebstrap'], {
      packages: ['podman', 'runc', 'netavark', 'aardvark-dns', 'iptables', 'mmdebstrap', 'python3-venv'],
      command: pypi('podman-compose', '1.6.0').command
    }),
    implies: ['namespaces']
  },
  /** The directory of the programs of the previous main. */
  'previous-main': {
    implies: ['bun'],
    build: () => buildCommit(PREVIOUS_MAIN),
    locate: () =>
      findBuild(PREVIOUS_MAIN) ?? {
        problem: 'the previous main is not built',
        command: 'npm run install-tools -- gate upgrade'
      }
  },
  procps: { ...debian('procps', 'pgrep'), isPossible: isLinux },
  psmisc: { ...debian('psmisc', 'killall'), isPossible: isLinux },
  prlimit: { ...debian('util-linux', 'prlimit'), isPossible: isLinux },
  prometheus: debian('prometheus', 'prometheus', 'promtool'),
  python: debian('python3'),
  qemu: { ...debian('qemu-user', 'qemu-x86_64'), implies: ['linux-amd64'] },
  /** An emulator for arm64, and the shared libraries that its programs load. */
  'qemu-arm64': { implies: ['linux-amd64', 'namespaces'], locate: locateArmLibraries },
  rclone: debian('rclone'),
  restic: debian('restic'),
  samba: { ...programs(['smbd', 'smbnetfs'], { packages: ['samba', 'smbnetfs'] }), implies: ['namespaces'] },
  schemathesis: programs(['schemathesis'], pypi('schemathesis', '4.32.5')),
  strace: { ...debian('strace'), isPossible: isLinux },
  systemd: { ...debian('systemd', 'systemd-analyze', 'systemd-escape', 'systemd-notify'), isPossible: isLinux },
  tar: debian('tar'),
  time: { ...debian('time'), isPossible: isLinux },
  'verified-fetch': toolFile('verified-fetch', 'main.mjs')
} as const satisfies Record<string, Prerequisite>

/** Name of a prerequisite. */
export type Need = keyof typeof PREREQUISITES

/** Needs that require no installation, and so are allowed in `npm test`. */
export const BUILT_IN: readonly Need[] = ['linux']

/**
 * Reads the calls of `needs` in the source of a test file, without running it.
 *
 * @returns the arguments of each call
 * @throws Error if an argument is not the name of a prerequisite in single quotes
 */
export function declaredNeeds(source: string): Need[][] {
  return [...source.matchAll(/\bneeds\(([^)]*)\)/g)].map(([call, list = '']) =>
    list.split(',').map((argument) => {
      const name = /^\s*'([\w-]+)'\s*$/.exec(argument)?.[1] ?? ''
      if (!Object.hasOwn(PREREQUISITES, name)) throw new Error(`${call}: expected string literals of type Need`)
      return name as Need
    })
  )
}

/** The given needs with all that they imply, without duplicates. Implied needs come first. */
export function expand(needs: readonly Need[]): Need[] {
  return [...new Set(needs.flatMap((need) => [...expand((prerequisite(need).implies ?? []) as Need[]), need]))]
}

/** Returns a need that cannot be met on this operating system, if there is one. */
export function findImpossible(needs: readonly Need[]): Need | undefined {
  return expand(needs).find((need) => prerequisite(need).isPossible === false)
}

/**
 * Installs the npm packages that belong to needs, and builds the programs of earlier commits. Unlike the other
 * prerequisites, they do not require root.
 *
 * @throws Error with the next step if a build fails
 */
export async function installPackages(needs: readonly Need[]): Promise<void> {
  for (const each of expand(needs).map(prerequisite)) {
    if (each.tool !== undefined) await installTool(each.tool)
    await each.build?.()
  }
}

/** Checks needs on this machine. Returns the problems. */
export function findMissing(needs: readonly Need[]): Missing[] {
  return expand(needs)
    .map(locate)
    .filter((found) => typeof found !== 'string')
}

/**
 * Path of a prerequisite: its program, or the directory of the programs for `go-release`, `kubernetes` and `previous-main`.
 *
 * @throws Error with installation instructions if it is missing
 */
export function pathOf(need: Need): string {
  const found = locate(need)
  if (typeof found !== 'string') throw new Error(describeMissing([found]))
  return found
}

/** Formats problems as one message: each problem, followed by its fix. */
export function describeMissing(missing: readonly Missing[]): string {
  const lines = missing.flatMap(({ problem, packages, command, advice }) => [
    `  ${problem}`,
    ...[packages && `sudo apt-get install ${packages.join(' ')}`, command, advice].flatMap((fix) =>
      fix === undefined ? [] : [`      ${fix}`]
    )
  ])
  return ['Prerequisites of the tests are missing:', ...lines].join('\n')
}

/** Value of PATH that also finds the tools that `npm run install-tools` has installed. */
export function toolsPath(): string {
  return [...globSync(`${TOOLS}/*/bin`, { cwd: root }).map((path) => join(root, path)), process.env['PATH'] ?? ''].join(
    delimiter
  )
}

/** Absolute path of a program in {@link toolsPath}, if it is there. */
export function findProgram(name: string): string | undefined {
  return toolsPath()
    .split(delimiter)
    .map((directory) => resolve(directory, name))
    .find(isExecutable)
}

function locate(need: Need): string | Missing {
  const { tool, locate } = prerequisite(need)
  return tool === undefined || isInstalled(tool) ? locate() : missingTool(tool)
}

function missingTool(tool: Tool): Missing {
  const directory = `scripts/tools/${tool}`
  return { problem: `${directory} is not installed`, command: `npm ci --ignore-scripts --prefix ${directory}` }
}

/** A file in the directory of a tool. */
function toolFile(tool: Tool, path: string): Prerequisite {
  return { tool, locate: () => join(toolDirectory(tool), path) }
}

function prerequisite(need: Need): Prerequisite {
  return PREREQUISITES[need]
}

/** Programs on PATH. The path of the prerequisite is that of the first one. */
function programs(names: readonly [string, ...string[]], fix: Fix): Prerequisite {
  return {
    locate: () => {
      const absent = names.find((name) => findProgram(name) === undefined)
      return absent === undefined ? (findProgram(names[0]) ?? '') : { problem: `${absent} is not on PATH`, ...fix }
    }
  }
}

/** Programs of a Debian package. By default, the one with the name of the package. */
function debian(name: string, first = name, ...others: string[]): Prerequisite {
  return programs([first, ...others], { packages: [name] })
}

function locateArmLibraries(): string | Missing {
  const prefix = '/usr/aarch64-linux-gnu'
  const hasLibraries = ['libstdc++.so.6', 'libatomic.so.1'].every((name) => existsSync(join(prefix, 'lib', name)))
  if (findProgram('qemu-aarch64') !== undefined && hasLibraries) return prefix
  return {
    problem: 'programs for arm64 cannot run',
    packages: ['qemu-user', 'libstdc++6-arm64-cross', 'libatomic1-arm64-cross']
  }
}

function condaForge(directory: string, spec: string): Fix & { command: string } {
  return { command: `micromamba create --yes --quiet --prefix ./${TOOLS}/${directory} --channel conda-forge ${spec}` }
}

function pypi(name: string, version: string): Fix & { command: string } {
  const venv = `${TOOLS}/${name}`
  const command = `python3 -m venv ${venv} && ${venv}/bin/pip install --quiet ${name}==${version}`
  return { packages: ['python3-venv'], command }
}

function locateNamespaces(): string | Missing {
  const tools = programs(['unshare', 'nsenter', 'ip', 'ss'], { packages: ['util-linux', 'iproute2'] }).locate()
  // Only root can try; `root` reports the other case.
  if (typeof tools !== 'string' || process.getuid?.() !== 0) return tools
  const { status, stderr } = spawnSync(tools, ['--net', 'ip', 'link', 'set', 'lo', 'up'], { encoding: 'utf8' })
  if (status === 0) return tools
  return {
    problem: `network namespaces cannot be created (${stderr.trim()})`,
    advice: 'if this is a container, start it with --privileged'
  }
}

function locateLoopDevices(): string | Missing {
  if (existsSync('/dev/loop-control')) return debian('e2fsprogs', 'mkfs.ext4').locate()
  return {
    problem: 'loop devices are not available',
    advice: 'run "modprobe loop". If this is a container, start it with --privileged'
  }
}

function locateFusepy(): string | Missing {
  const python = '/usr/bin/python3'
  if (spawnSync(python, ['-c', 'import fusepy']).status === 0) return python
  return { problem: `${python} cannot import fusepy`, packages: ['python3-fusepy'] }
}

function locateKubernetes(): string | Missing {
  if (process.env['IPFS_CLUSTER_KUBECONFIG'] !== undefined) {
    return programs(['kubectl'], condaForge('kubectl', 'kubernetes-client=1.34')).locate()
  }
  const directory = join(root, TOOLS, 'kubernetes')
  const isUnpacked = ['k8s/bin/kubelet', 'root/usr/bin/containerd'].every((path) => isExecutable(join(directory, path)))
  if (isUnpacked && findProgram('dnsmasq') !== undefined) return directory
  const specs = 'kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 etcd'
  return {
    problem: 'the programs of a Kubernetes node are not installed',
    packages: ['dnsmasq-base'],
    // Installing containerd would start a service, and replace the containerd of Docker.
    command:
      `${condaForge('kubernetes/k8s', specs).command} && (cd ${TOOLS}/kubernetes && ` +
      'apt-get download containerd runc containernetworking-plugins busybox-static tini && ' +
      'for deb in *.deb; do dpkg -x "$deb" root && rm "$deb" || exit; done)'
  }
}

function locatePinningServiceSpec(): string | Missing {
  const path = `${TOOLS}/compliance/spec.yaml`
  if (existsSync(join(root, path))) return join(root, path)
  const url = 'https://raw.githubusercontent.com/ipfs/pinning-services-api-spec/v1.0.0/ipfs-pinning-service.yaml'
  return { problem: `${path} is missing`, packages: ['curl'], command: `curl -fsSL --create-dirs -o ${path} ${url}` }
}

function locateKubo(): string | Missing {
  const given = process.env['IPFS_KUBO_BIN'] ?? ''
  if (given === '') {
    const path = findProgram('ipfs')
    if (path !== undefined && versionLine(path) === `ipfs version ${KUBO_VERSION}`) return path
    return { problem: `Kubo ${KUBO_VERSION} (ipfs) is not on PATH`, ...condaForge('kubo', `kubo=${KUBO_VERSION}`) }
  }
  if (versionLine(resolve(given)).startsWith('ipfs version ')) return resolve(given)
  return { problem: `IPFS_KUBO_BIN is ${given}, which is not Kubo's ipfs program`, advice: 'correct or unset it' }
}

/** Output of `--version`. Empty if the program cannot be run. */
function versionLine(path: string): string {
  return spawnSync(path, ['--version'], { encoding: 'utf8' }).stdout?.trim() ?? ''
}

function locateGoRelease(): string | Missing {
  const advice =
    `download ${GO_PROGRAMS.join(', ')} v${GO_VERSION} from https://dist.ipfs.tech into one directory, ` +
    'then: export IPFS_CLUSTER_GO_BINS=DIRECTORY'
  const directory = process.env['IPFS_CLUSTER_GO_BINS'] ?? ''
  if (directory === '') return { problem: 'the Go release was not found: IPFS_CLUSTER_GO_BINS is not set', advice }
  for (const name of GO_PROGRAMS) {
    const path = resolve(directory, name)
    if (!isExecutable(path)) return { problem: `${path} is not an executable file`, advice }
    // With this project's own programs, whose version has the suffix +ts, the tests would pass and prove nothing.
    const version = versionLine(path).split(' ').at(-1) ?? ''
    if (version.replace(/\+git.*/, '') !== GO_VERSION) {
      return { problem: `${path} has version '${version}', but the tests need Go's ${GO_VERSION}`, advice }
    }
  }
  return resolve(directory)
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
