/**
 * Command lines for Kubo's CLI. They run against Kubo, and against the proxy of a peer with the embedded node. Words are
 * separated by spaces. The text after ` < ` is the standard input, in hexadecimal if it starts with `0x`. A word such as
 * `$TREE` stands for content that both nodes have.
 */

const JSON_VALUES = [
  '{"price":2.0}',
  '[1e3,1E-7,1e21,1e20,-0.0,-0,1.5,0.000001,123456789.125,9007199254740993,-9223372036854775808]',
  '{"b":[],"aa":{},"a":[{"c":null}],"10":true,"9":false,"😀":1,"\\uffff":2,"__proto__":3,"":4}',
  '"\\ufeff\\u2028<é\\u007f\\b\\f\\u001f\\ud800\\\\b\\n\\/"',
  '[{"/":"bafkqaaa"},{"/":{"bytes":"aGk"}},{"/":"bafkqaaa","x":1},{"/":1}]',
  '[]'
]
const INVALID_JSON = ['9223372036854775808', '1e400', '{"a":1,"a":2}', '{"/":"x"}', '1 2', '']
/** A float of 16 bits, the largest integer, unsorted keys, a byte order mark, and a link. */
const CBOR_VALUES = ['f94000', '1bffffffffffffffff', 'a2616201616102', '64efbbbf61', 'd82a450001550000']
const PB =
  '{"Data":{"/":{"bytes":"CAE"}},"Links":[{"Hash":{"/":"bafkqaaa"},"Name":"b"},{"Hash":{"/":"bafkqaaa"},"Name":"a","Tsize":1}]}'
const CODECS = ['dag-cbor', 'dag-json', 'cbor', 'json']

/** These succeed on both nodes with the same output. */
export const SAME: readonly string[] = [
  'add -Q --cid-version=1 < text',
  'block put < data',
  'block put --cid-codec=dag-json --mhtype=sha2-512 --mhlen=32 --allow-big-block < {}',
  'block put --format=v0 < data',
  'block get $TREE/a',
  'block get /ipns/site.example/a',
  'block stat < $TREE',
  'block rm --force --quiet $MISSING',
  'cat --progress=false --offset=1 --length=2 $TREE/a',
  'cat /ipns/site.example/a $TREE/a',
  'cat < $TREE/a\n/ipns/site.example/a',
  'dag export --progress=false /ipns/site.example',
  'dag get /ipns/site.example',
  'dag get --output-codec=json $VALUE',
  'dag import --pin-roots=false --stats --silent=false --allow-big-block --fast-provide-root=false < $CAR',
  'dag put --hash=sha2-512 --allow-big-block --cid-base=base36 < 1',
  'dag put --pin < {"pinned":2.0}',
  'dag put --input-codec=json --store-codec=cbor < {"b":1,"a":2}',
  'dag resolve /ipns/site.example/a',
  'dag resolve --cid-base=base36 $VALUE/10',
  'dag stat --progress=false /ipns/site.example',
  'dag stat --progress=false --enc=json $EMPTY',
  'files stat /ipfs/$TREE',
  'files stat --enc=json --with-local /ipfs/$MODES',
  'files stat --enc=json /ipfs/$MODES/file',
  'files stat --enc=json /ipfs/$MODES/link',
  'files stat --enc=json --with-local /ipfs/$PARTIAL',
  'files stat --hash /ipfs/$TREE',
  'files stat --size /ipfs/$TREE/a',
  'files stat --format=<type> /ipfs/$TREE',
  'get --progress=false --output=out /ipns/site.example',
  'get --progress=false --archive --compress --compression-level=1 /ipns/site.example',
  'id --peerid-base=base36 --format=<id> $KUBO',
  'ls --headers /ipns/site.example $TREE/sub',
  'ls --long $MODES',
  'ls --enc=json $MODES',
  'ls --stream --size=false --resolve-type=false $TREE',
  '--offline ls $EMPTY',
  'name resolve --recursive --nocache --stream --dht-timeout=10s site.example',
  'pin add /ipns/site.example',
  'pin verify --quiet',
  'refs --recursive --unique --edges /ipns/site.example',
  'refs --recursive --max-depth=1 --format=<linkname> $TREE',
  'refs --cid-base=base36 $TREE',
  'refs --upgrade-cidv0-in-output < $TREE\n$TREE/sub',
  'repo version --quiet',
  'resolve --recursive --dht-timeout=10s /ipns/site.example/sub',
  'resolve --cid-base=base32 $TREE/a',
  'swarm disconnect /p2p/12D3KooWJYeYrbKAhxF46izqpN5vdt8u1TLb8Fz8f8fRAqTnwTCd',
  'version --number --commit --repo --all'
]

/** Like {@link SAME}, with options that the oldest Kubo of the tests lacks. */
export const SAME_IF_KNOWN: readonly string[] = [
  'dag export --progress=false --local-only $PARTIAL',
  'ls --human --sort-size $TREE/sub $TREE'
]

/** The same bytes result from these. They are sent as HTTP requests, which is faster than starting the CLI. */
export const CONVERSIONS: readonly string[] = [
  ...CODECS.flatMap((codec) => ['', '/10'].map((path) => `dag get --output-codec=${codec} $VALUE${path}`)),
  'dag get --output-codec=dag-cbor $TREE',
  'dag get --output-codec=dag-pb $TREE',
  'dag get --output-codec=cbor $EMPTY',
  'dag get --output-codec=raw bafkqaalb',
  ...JSON_VALUES.flatMap((json) => ['dag-cbor', 'dag-json'].map((codec) => `dag put --store-codec=${codec} < ${json}`)),
  ...JSON_VALUES.flatMap((json) =>
    ['cbor', 'json'].map((codec) => `dag put --input-codec=json --store-codec=${codec} < ${json}`)
  ),
  ...CBOR_VALUES.map((hex) => `dag put --input-codec=dag-cbor < 0x${hex}`),
  'dag put --input-codec=cbor --store-codec=cbor < 0xa2616201616102',
  `dag put --store-codec=dag-pb < ${PB}`,
  'dag put --input-codec=dag-pb --store-codec=dag-json < 0x0a020801',
  'dag put --input-codec=raw --store-codec=raw < bytes'
]

/** Both nodes reject these conversions. */
export const INVALID_CONVERSIONS: readonly string[] = [
  ...INVALID_JSON.map((json) => `dag put < ${json}`),
  'dag put --store-codec=raw < "text"',
  'dag put --store-codec=json < {"/":{"bytes":"aGk"}}',
  'dag put --store-codec=cbor < {"/":"bafkqaaa"}',
  'dag put --store-codec=dag-pb < {"Data":{"/":{"bytes":"CAE"}}}',
  'dag put --store-codec=dag-pb < {"Data":"text","Links":[]}',
  'dag put --input-codec=dag-cbor < 0xa10102',
  'dag get --output-codec=raw $VALUE',
  'dag get --output-codec=json $TREE'
]

/** These fail on both nodes. */
export const FAILING: readonly string[] = [
  '--offline cat $MISSING',
  '--local cat $MISSING',
  '--timeout=100ms cat $MISSING',
  'cat $TREE',
  'cat /ipns/site.example/missing',
  'id --peerid-base=unknown'
]

/** Only the form of the output is the same, mostly because it describes the node itself. */
export const OWN_STATE: Readonly<Record<string, RegExp>> = {
  'bitswap stat --verbose --human': /blocks received: \d+\n[^]*partners \[\d\]/,
  // Kubo ignores --cid-base here.
  'block stat --cid-base=base36 $TREE': /^Key: (k2|Qm)/,
  'config Addresses.Gateway': /^\/ip4\/127\.0\.0\.1\/tcp\/\d+\n$/,
  'config show': /"PeerID": "12D3/,
  'id --peerid-base=base36': /"ID": "k51/,
  'pin verify --verbose': /^(\w+ ok\n)*$/,
  'refs local': /^(bafk\w+\n)+$/,
  'repo ls': /^(bafk\w+\n)+$/,
  'repo verify --drop --heal --heal-timeout=1s': /verify complete, all blocks validated/,
  'stats bitswap --verbose --human': /blocks sent: \d+/,
  'stats repo --size-only --human': /^RepoSize: +[\d.]+ \w+\nStorageMax: .*\n$/,
  'swarm addrs': /^12D3\w+ \(\d+\)/,
  'swarm addrs local --id': /\/p2p\/12D3/,
  'swarm peers --verbose --streams --latency --direction --identify': /\/p2p\/12D3\w+ \S+ (in|out)bound/
}

/** The differences: Kubo accepts these, and the embedded node or the proxy refuses them for the reason that is given. */
export const REFUSED: Readonly<Record<string, RegExp>> = {
  'add --to-files=/name --stdin-name=a < text': /has no MFS/,
  'add --only-hash < text': /only-hash is not supported when adding to cluster/,
  'config --json Datastore.StorageMax "1GB"': /settings are in service\.json/,
  'config --bool Gateway.NoFetch false': /settings are in service\.json/,
  'config --expand-auto Bootstrap': /settings are in service\.json/,
  'dag import --pin-roots=false --fast-provide-root < $CAR': /announces new pins/,
  'dag import --pin-roots=false --fast-provide-wait --fast-provide-root=false < $CAR': /announces new pins/,
  'dag put --input-codec=dag-cbor < 0x61ff': /not valid UTF-8/,
  'files stat /': /no mutable file system/,
  'name resolve --recursive=false site.example': /always resolves a name to a CID/,
  'name resolve --dht-record-count=1 site.example': /decides how many records/,
  'resolve --dht-record-count=1 /ipns/site.example': /decides how many records/,
  'resolve --dht-timeout=5m /ipns/site.example': /one minute at most/
}
