/** Runs the commands of the guides on simulated machines, and compares their output with the pages. */
import { dirname } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { GuideMachines } from '../harness/guide-machines.ts'
import { readSteps } from '../harness/guide.ts'
import { until } from '../harness/until.ts'
import { readExamples } from './examples.ts'
import { DEPLOYMENT_GUIDE, SCENARIOS, SETUP, stepsIn } from './scenarios.ts'
import type { Scenario } from './scenarios.ts'

const NODES = ['node1', 'node2', 'node3']
const IPV6_NETWORK = '2001:db8::'

/** Allows only established connections and loopback traffic. */
const CLOSED_FIREWALL = `
  nft add table inet filter
  nft add chain inet filter input '{ type filter hook input priority 0; policy drop; }'
  nft add rule inet filter input iif lo accept
  nft add rule inet filter input ct state established accept`

/** Drops all packets from node1, as if that machine were switched off. */
const LOSE_NODE1 = `
  nft add table inet lost
  nft add chain inet lost input '{ type filter hook input priority 0; }'
  nft add rule inet lost input ip saddr 10.0.0.1 drop`

const OTHER_SECRET = `
  sed -i 's/"secret": ".*"/"secret": "${'0123'.repeat(16)}"/' /var/lib/ipfs-cluster/service.json
  systemctl restart ipfs-cluster-service`

/** Provides a DNS name and a trusted certificate for the reverse proxy. */
const PROXY_HOST = `
  echo '127.0.0.1 cluster.example.org' >> /etc/hosts
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=proxy -addext subjectAltName=DNS:cluster.example.org \\
    -keyout /etc/nginx/cluster.key -out /etc/nginx/cluster.crt
  export SSL_CERT_FILE=/etc/nginx/cluster.crt`

/** Plays the reverse proxy of the gateway guide. */
const GATEWAY_HOST = `
  echo '10.0.0.1 gateway.example.net' >> /etc/hosts
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=gateway -addext subjectAltName=DNS:gateway.example.net \\
    -keyout /root/gateway.key -out /root/gateway.crt
  echo 'events {} http { server { listen 443 ssl; ssl_certificate gateway.crt; ssl_certificate_key gateway.key;
    location / { proxy_pass http://127.0.0.1:8080; } } }' > /root/gateway.conf
  nginx -c /root/gateway.conf
  export CURL_CA_BUNDLE=/root/gateway.crt`

/** Makes a peer trust that proxy, and starts its bootstrap peer. */
const GATEWAY_CLIENT = `
  printf '10.0.0.1 gateway.example.net\\n10.0.0.5 kubo.example.net\\n' >> /etc/hosts
  install -m 644 gateway.crt /etc/ipfs-cluster/gateway.crt
  echo SSL_CERT_FILE=/etc/ipfs-cluster/gateway.crt > /etc/default/ipfs-cluster
  ipfs init -p test
  ipfs config --json Addresses.Swarm '["/ip4/10.0.0.5/tcp/14001"]'
  KUBO_ID=$(ipfs id -f '<id>')
  ipfs daemon --routing dhtserver > kubo.log 2>&1 &
  until grep -qs 'Daemon is ready' kubo.log || ! kill -0 $!; do sleep 0.1; done`

/** Starts a Kubo with one pin, and with a secret that allows only the commands of an import. */
const MIRRORED_NODE = `
  ipfs init -p test
  ipfs pin ls -q -t recursive | xargs -r ipfs pin rm
  echo demo | ipfs add -Q --pin-name demo
  ipfs config Addresses.API /ip4/10.0.0.5/tcp/5001
  ipfs config Addresses.Gateway /ip4/10.0.0.5/tcp/8080
  ipfs config --json API.Authorizations \\
    '{"mirror": {"AuthSecret": "bearer:secret", "AllowedPaths": ["/api/v0/id", "/api/v0/pin/ls"]}}'
  ipfs daemon > kubo.log 2>&1 &
  until grep -qs 'Daemon is ready' kubo.log || ! kill -0 $!; do sleep 0.1; done`

/** Creates users, a policy, an alias with two versions, and encrypted and erasure-coded content. */
const DRILL_CONTENT = `
  ctl() { ipfs-cluster-ctl "$@"; }
  for user in primary:viewer alice:user; do
    ctl user add \${user%:*} --role \${user#*:}
    ctl token add --user \${user%:*} > \${user%:*}.token
  done
  head -c 2M /dev/urandom > coded
  for name in private notes old page; do head -c 300K /dev/urandom > $name; done
  sha256sum coded private notes page > SHA256SUMS
  ctl policy add everywhere --rmin 3
  ctl key add --key-file key.txt
  ctl add -Q --name coded --data-shards 2 --parity-shards 1 coded > coded.cid
  ctl add -Q --name private --policy everywhere --encrypt --key-file key.txt private > private.cid
  ctl --token $(cat alice.token) add -Q --name notes notes > notes.cid
  ctl --token $(cat alice.token) add --alias www --name first --wait old
  ctl --token $(cat alice.token) add --alias www --name second --wait page`

/** Timeout for one guide, in milliseconds. */
const TIMEOUT = 480_000

let machines: GuideMachines

/** Prerequisites and faults that a guide describes only in prose, by the section before which they apply. */
const PREPARATIONS: Readonly<Record<string, Readonly<Record<string, () => Promise<unknown>>>>> = {
  'get-started/one-machine': { 'Start your own peer': () => machines.run('node1', `ln -s "${root}/dist" .`) },
  'get-started/install': {
    'Install the archives': () => machines.destroy('node1'),
    Uninstall: () =>
      machines.run('node1', 'cp /opt/ipfs-cluster/*/ipfs-cluster-service/systemd/*.{service,timer} /etc/systemd/system')
  },
  'how-to/snapshots': {
    'Create the recovery kit': () => installWorkstation('node4', 'erin'),
    'Restore on an empty machine': async () => {
      const kit = await machines.run('node4', 'tar -cz kit | base64')
      await install('node4')
      await machines.write('node4', 'kit.txt', kit)
      await machines.run('node4', 'base64 -d kit.txt | tar -xz')
      await machines.run('node4', LOSE_NODE1)
    },
    // The restore and the nightly job have run without the first host.
    'Add a database dump': () => machines.run('node4', 'nft delete table inet lost'),
    'Set up the workstations': async () => {
      await installWorkstation('node4', 'bob')
      await installWorkstation('node5', 'carol')
    },
    'Import a directory': () =>
      machines.run('node1', 'mkdir -p /srv/home/bob/notes; echo Buy milk > /srv/home/bob/notes/todo.txt'),
    'Write to a shared directory': async () =>
      machines.write('node5', 'notes.key', await machines.run('node4', 'cat notes.key')),
    'Remove a workstation': checkPrivacy
  },
  'how-to/users': {
    'Use the cluster as a pinning service': () =>
      machines.run('node3', `ln -sf ${pathOf('kubo')} /usr/local/bin/ipfs; ipfs init -p test`)
  },
  'how-to/erasure-coding': {
    'Add the content': async () => {
      await addPeer('node4')
      await machines.run('node1', 'head -c 2M /dev/urandom > backup.tar')
    }
  },
  'how-to/gateway': {
    'Serve browsers and other nodes without public services': () => machines.run('node1', GATEWAY_HOST),
    'Replace the default routers and bootstrap peers': async () => {
      await deployAlone('node5')
      await machines.write('node5', 'gateway.crt', await machines.run('node1', 'cat gateway.crt'))
      await machines.run('node5', `ln -sf ${pathOf('kubo')} /usr/local/bin/ipfs${GATEWAY_CLIENT}`)
    }
  },
  'how-to/import-pins': {
    'Preview the import': async () => {
      await deployAlone('node4')
      await exposeApis('node4')
      await machines.write('node4', 'hello', (await machines.run('node1', 'cat hello.txt')).trimEnd())
      await machines.run(
        'node4',
        'echo logo > logo; for name in hello logo; do ipfs-cluster-ctl add --name $name --wait $name; done'
      )
      await machines.write('node1', 'service.token', await createToken('node4', 'admin'))
    },
    'Write the script': async () => {
      await machines.run('node5', `ln -sf ${pathOf('kubo')} /usr/local/bin/ipfs${MIRRORED_NODE}`)
      await machines.write('node1', 'kubo.token', 'secret')
    }
  },
  'how-to/collaborative-cluster': {
    'Publish the configuration': () => machines.run('node1', 'nginx'),
    'Start the follower': () => install('node4')
  },
  'how-to/embedding': { 'Enable the plugins': () => Promise.all(NODES.map(installPlugins)) },

  // The guides about operations.
  'how-to/peers': {
    'Add a peer': () => install('node4'),
    'Remove the failed peer': () => machines.destroy('node2'),
    'Add the new machine': () => install('node2')
  },
  'how-to/backup': {
    'Create a backup': async () => {
      await deployAlone('node4')
      await exposeApis('node4')
      await fillCluster()
    },
    'Copy the content offsite': async () => {
      await exposeApis('node1')
      await machines.write('node1', 'offsite.token', await createToken('node4', 'viewer'))
    },
    'Restore from the trash': removePin,
    'Restore from a backup': removePin,
    'Recover from total loss': () => machines.run('node1', 'ipfs-cluster-ctl pin ls --name hello | grep hello'),
    'Restore the pins and users': replaceAllMachines,
    'Restore the content': () => machines.run('node1', 'export CLUSTER_TOKEN=$(cat ops.token)')
  },
  'how-to/secure': {
    'Connect from another machine': () => copy('/etc/ipfs-cluster/api.crt', 'api.crt'),
    'Save a context': () => copy('ops.token', 'ops.token'),
    'Serve the REST API through a reverse proxy': () => machines.run('node2', PROXY_HOST),
    'Recover from a compromised peer': async () => {
      const ids = await Promise.all(
        NODES.map((name) => machines.run(name, 'jq -r .id /var/lib/ipfs-cluster/identity.json'))
      )
      const revoked = await machines.run('node1', `jq -r '.revoked | join(",")' /var/lib/ipfs-cluster/facts.json`)
      for (const name of NODES)
        await machines.run(name, `STAYING_IDS=${ids.map((id) => id.trim()).join()} REVOKED_IDS=${revoked.trim()}`)
    },
    'Install the key': () => copy('swarm.key', 'swarm.key')
  },
  'how-to/networks': { 'Create the parent peers': () => deployAlone('node4') },
  'how-to/raft': {
    'Deploy a Raft cluster': () => Promise.all(NODES.map(install)),
    'Verify the cluster': () => followSections(DEPLOYMENT_GUIDE, SETUP.slice(1)),
    'Choose the most up-to-date survivor': async () => {
      // The guide refers to these steps, which otherwise run only with CRDT.
      await machines.destroy('node2')
      await followSections('how-to/peers', ['Remove the failed peer'])
      await install('node2')
      await followSections('how-to/peers', ['Add the new machine', 'Verify the replicas'])
      await checkHealth()
      await Promise.all(['node2', 'node3'].map((name) => machines.destroy(name)))
    }
  },
  'how-to/troubleshoot': {
    'Check the cluster secret': async () => {
      await addPeer('node5')
      await machines.run('node5', OTHER_SECRET)
    },
    'Check the firewall': async () => {
      await untilUp('node5')
      await Promise.all(NODES.map((name) => machines.run(name, CLOSED_FIREWALL)))
      await machines.run('node5', 'systemctl restart ipfs-cluster-service')
    },
    'Check for clock skew': async () => {
      await untilUp('node5')
      await machines.run(
        'node5',
        `faketime -m -f -1h env | grep -E "^(LD_PRELOAD|FAKETIME)=" > /etc/default/ipfs-cluster
         systemctl restart ipfs-cluster-service`
      )
    }
  }
}

/** Checks of the result of a guide that its own commands do not make. */
const CHECKS: Readonly<Record<string, () => Promise<void>>> = {
  'get-started/install': async () =>
    expect(await machines.run('node1', 'ls /opt /usr/local/bin /etc/systemd/system')).not.toContain('ipfs-cluster'),
  [DEPLOYMENT_GUIDE]: checkHealth,
  'how-to/gateway': () => until(async () => (await machines.run('node5', 'ipfs swarm peers')).includes('/p2p/')),
  'how-to/snapshots': () =>
    until(async () => /^(\d+) pins: \1 healthy$/m.test(await machines.run('node1', 'ipfs-cluster-ctl overview'))),

  // The guides about operations.
  'how-to/peers': checkHealth,
  'how-to/backup': checkRecovery
}

/** Declares a test for each guide of a scenario. Each scenario has its own file, so that they can run in parallel. */
export function testGuides(scenario: Scenario): void {
  const { describe } = needs(
    'age',
    'bash',
    'curl',
    'faketime',
    'jq',
    'kubo',
    'nftables',
    'nginx',
    'openssl',
    'tar',
    'zstd'
  )
  describe(`the guides about ${scenario}`, () => {
    beforeAll(async () => {
      machines = await GuideMachines.open([dirname(pathOf('kubo'))], scenario === 'ipv6' ? IPV6_NETWORK : undefined)
    })
    afterAll(() => machines[Symbol.asyncDispose]())

    it.each([...SCENARIOS[scenario]])(
      'runs %s',
      async (guide) => {
        const pending = new Map(Object.entries(PREPARATIONS[guide] ?? {}))
        for (const step of readSteps(guide)) {
          await pending.get(step.section)?.()
          pending.delete(step.section)
          await machines.reader.follow(step)
        }
        // A renamed heading must not silently disable a preparation.
        expect([...pending.keys()]).toEqual([])
        await CHECKS[guide]?.()
        if (scenario === 'ipv6') await checkClientOnIpv6()
      },
      TIMEOUT
    )
  })
}

/** @param substitutes - machines to use, by those that the guide names */
async function followSections(
  guide: string,
  sections: string[],
  substitutes: Record<string, string> = {}
): Promise<void> {
  for (const step of stepsIn(guide, sections))
    await machines.reader.follow({ ...step, machines: step.machines.map((name) => substitutes[name] ?? name) })
}

async function installWorkstation(machine: string, user: string): Promise<void> {
  await install(machine)
  const certificates = await Promise.all(NODES.map((name) => machines.run(name, 'cat /etc/ipfs-cluster/api.crt')))
  await machines.write(machine, 'api.crt', certificates.join('\n'))
  await machines.write(machine, 'my.token', await machines.run('node1', `cat ${user}.token`))
}

/** Installs the programs on a new machine, which replaces any that an earlier guide has left. */
async function install(machine: string): Promise<void> {
  await machines.destroy(machine)
  for (const step of stepsIn(DEPLOYMENT_GUIDE, ['Install the programs']))
    await machines.reader.follow({ ...step, machines: [machine] })
}

/** Invites a new machine to the cluster. */
async function addPeer(machine: string): Promise<void> {
  await install(machine)
  for (const step of stepsIn(DEPLOYMENT_GUIDE, ['Invite the other peers']).slice(0, 2))
    await machines.reader.follow({ ...step, machines: step.machines.map((name) => name.replace('node2', machine)) })
  await untilUp(machine)
}

/** Creates another cluster, with one peer. */
async function deployAlone(machine: string): Promise<void> {
  await install(machine)
  await followSections(DEPLOYMENT_GUIDE, SETUP.slice(0, 1), { node1: machine })
}

async function createToken(machine: string, role: string): Promise<string> {
  await machines.run(machine, `ipfs-cluster-ctl user add ${role}-guest --role ${role}`)
  return (await machines.run(machine, `ipfs-cluster-ctl token add --user ${role}-guest`)).trim()
}

async function checkClientOnIpv6(): Promise<void> {
  await installWorkstation('node4', 'ops')
  const ctlCommand = `SSL_CERT_FILE=api.crt ipfs-cluster-ctl --host 'https://[${IPV6_NETWORK}1]:9094' --token $(cat my.token)`
  expect(await machines.run('node4', `${ctlCommand} pin ls`)).toContain('hello')
}

async function checkHealth(): Promise<void> {
  const step = { place: 'health checks', machines: NODES, code: 'ipfs-cluster-ctl health checks', output: undefined }
  await machines.reader.follow(step)
}

/** Neither a third user, a former writer, the gateway nor the disk of a workstation has the plaintext of Bob. */
async function checkPrivacy(): Promise<void> {
  await checkHealth()
  expect(await machines.run('node1', 'ipfs-cluster-ctl overview')).not.toContain('reduced')
  const cid = (await machines.run('node4', 'ipfs-cluster-ctl --enc json alias show notes | jq -r .cid')).trim()
  const attempts = `
    ipfs-cluster-ctl get -o - @bob:notes/todo.txt || true
    ipfs-cluster-ctl pin add --wait ${cid}
    ipfs-cluster-ctl get -o - ${cid}/todo.txt || true`
  const asDana = 'export CLUSTER_TOKEN=$(cat dana.token) CLUSTER_KEY_FILE=dana.key; ipfs-cluster-ctl key add'
  const asCarol = await machines.run('node5', `(export CLUSTER_KEY_FILE=notes.key${attempts})`)
  for (const output of [asCarol, await machines.run('node1', `(${asDana}${attempts})`)])
    expect(output).toMatch(/can access only its own aliases[^]*not encrypted for any key/)
  const served = await machines.run(
    'node1',
    `curl -s 'http://127.0.0.1:8080/ipfs/${cid}?format=car' | tr -cd '[:print:]'; echo`
  )
  const stored = await machines.run(
    'node4',
    "grep -raohE 'age-encryption.org|milk|todo.txt' .ipfs-cluster-follow | sort -u"
  )
  for (const text of [served, stored]) {
    expect(text).toContain('age-encryption.org')
    expect(text).not.toMatch(/milk|todo\.txt/)
  }
}

/** Makes the REST API, the Pinning Service API and the gateway reachable, each on its port plus 10,000. */
async function exposeApis(machine: string): Promise<void> {
  const servers = [9094, 9097, 8080].map(
    (port) =>
      `server { listen 1${port}; location / { proxy_pass http${port === 9094 ? 's' : ''}://127.0.0.1:${port}; } }`
  )
  await machines.write(machine, 'apis.conf', `events {} http { proxy_http_version 1.1; ${servers.join(' ')} }`)
  await machines.run(machine, 'nginx -c /root/apis.conf')
}

/** Copies a text file from node1 to the other two machines. */
async function copy(source: string, destination: string): Promise<void> {
  const text = await machines.run('node1', `cat ${source}`)
  for (const name of NODES.slice(1)) await machines.write(name, destination, text)
}

async function removePin(): Promise<void> {
  await machines.run('node1', "ipfs-cluster-ctl pin rm --wait $(ipfs-cluster-ctl pin ls --name hello | cut -d' ' -f1)")
}

/** Adds every kind of content and record that a backup has to bring back. */
async function fillCluster(): Promise<void> {
  await machines.run('node1', DRILL_CONTENT)
  await machines.write('node4', 'primary.token', await machines.run('node1', 'cat primary.token'))
}

/** Deploys a new cluster. Only the backup, the key, the tokens and the offsite cluster survive. */
async function replaceAllMachines(): Promise<void> {
  const saved = await machines.run('node1', 'tar -cz backup.json key.txt *.token *.cid SHA256SUMS | base64')
  await Promise.all([...NODES, 'node5'].map((name) => machines.destroy(name)))
  await Promise.all(NODES.map(install))
  await followSections(DEPLOYMENT_GUIDE, SETUP.slice(0, 2))
  await machines.write('node1', 'saved', saved)
  await machines.run('node1', 'base64 -d saved | tar -xz')
  await until(async () => (await machines.run('node1', 'ipfs-cluster-ctl overview')).includes('3 of 3 peers up'))
}

/** Reads all content without the offsite cluster, so that only the new IPFS nodes can supply it. */
async function checkRecovery(): Promise<void> {
  await machines.destroy('node4')
  await machines.run(
    'node1',
    `for name in coded private notes; do ipfs-cluster-ctl get --key-file key.txt -o $name $(cat $name.cid); done
     ipfs-cluster-ctl get -o page @alice:www
     sha256sum -c SHA256SUMS`
  )
  const asAlice = 'ipfs-cluster-ctl --token $(cat alice.token)'
  expect(await machines.run('node1', `${asAlice} pin ls`)).toContain('| notes |')
  expect(await machines.run('node1', `${asAlice} alias show www`)).toMatch(/second[^]*first/)
  expect(await machines.run('node1', 'ipfs-cluster-ctl policy ls')).toContain('everywhere')
  expect(await machines.run('node1', 'ipfs-cluster-ctl pin ls --metadata policy=everywhere')).toContain('| private |')
}

/** Saves the modules of the plugin guide, and merges its settings into service.json. */
async function installPlugins(machine: string): Promise<void> {
  await machines.run(machine, 'cd /var/lib/ipfs-cluster')
  for (const { language, code } of readExamples('docs/how-to/embedding.md')) {
    if (language === 'js') await machines.write(machine, /\S+\.mjs/.exec(code)?.[0] ?? '', code)
    if (language !== 'json') continue
    await machines.write(machine, 'service.json', await machines.run(machine, `jq '. * ${code}' service.json`))
  }
  await machines.run(machine, 'cd')
}

async function untilUp(machine: string): Promise<void> {
  const line = new RegExp(`^${machine} +up `, 'm')
  await until(async () => line.test(await machines.run('node1', 'ipfs-cluster-ctl overview')))
}
