/** Schemas of request bodies, and of responses that are not a single type of `api`. */
import {
  Alert,
  AliasEvent,
  BackupEntry,
  BackupFooter,
  BackupHeader,
  CheckEvent,
  CodedPinEvent,
  objectSchema,
  PeerEvent,
  Pin,
  pinChangesSchema,
  PinDeleteEvent,
  PinOptions,
  PinResultEvent,
  PinStatusEvent,
  RebalancePlanInfo,
  ResetEvent
} from '@ipfs-cluster/api'
import type { JsonObject, JsonType } from '@ipfs-cluster/api'

const BINARY = { type: 'string', format: 'binary' }

/** One boolean value. Code generators support `enum` better than `const`. */
function only(value: boolean): JsonObject {
  return { type: 'boolean', enum: [value] }
}

function named(name: string, schema: JsonType['schema']): JsonType {
  return { schema: (define) => define(name, schema(define)) }
}

export const text = named('string', () => ({ type: 'string', description: 'A JSON string' }))

export const bytes = named('Bytes', () => ({ ...BINARY, description: 'Content of a file, or an archive' }))

export const upload = named('Upload', () => ({
  type: 'object',
  description: 'The form of an upload',
  properties: {
    file: {
      type: 'array',
      items: BINARY,
      description:
        'One part for each entry, with its percent-encoded path as the file name. A directory has the content type ' +
        '`application/x-directory`, and a symbolic link has `application/symlink`'
    }
  },
  required: ['file']
}))

export const newPeer = named('NewPeer', () => ({
  type: 'object',
  description: 'A peer to add to the cluster',
  properties: { peer_id: { type: 'string', description: 'ID of the peer' } },
  required: ['peer_id']
}))

export const openApi = named('OpenApi', () => ({ type: 'object', description: 'An OpenAPI 3.1 document' }))

export const logLevels = named('LogLevels', () => ({
  type: 'object',
  description: 'The log level of each component, by component name',
  additionalProperties: { enum: ['debug', 'info', 'warn', 'error'] }
}))

export const rebalanceRequest = named('RebalanceRequest', (define) => ({
  type: 'object',
  properties: objectSchema(RebalancePlanInfo.fields, define).properties,
  required: ['moves'],
  description: 'A `RebalancePlan` to run. Only `moves` is required'
}))

export const pinChanges = named('PinChanges', (define) => ({
  ...pinChangesSchema(define),
  description: 'Changes to the options of a pin. The `Pin` schema describes the fields'
}))

export const batchChange = named('BatchChange', (define): JsonObject => {
  const cid = Pin.fields.cid.codec.schema(define)
  const options = objectSchema(PinOptions.fields, define)
  const changes = pinChangesSchema(define)
  const target = { cid, dry_run: { type: 'boolean' } }
  // Generators need a name for each form.
  const form = (name: string, description: string, schema: JsonObject): JsonObject => ({
    ...define(name, schema),
    description
  })
  return {
    description:
      'One line of a batch, in one of four forms. The `Pin` schema describes the pin options. With `dry_run`, the ' +
      'line changes nothing, and allocates no peers',
    oneOf: [
      form('BatchAdd', '`add` and `create`', {
        type: 'object',
        properties: { op: { enum: ['add', 'create'] }, ...target, keep: only(false), ...options.properties },
        required: ['cid'],
        description:
          'The `add` operation pins a CID. Omitted options are set to their defaults. The `create` operation ' +
          'does the same, but returns an existing pin unchanged'
      }),
      form('BatchKeep', '`add` with `keep`', {
        ...changes,
        properties: { op: { const: 'add' }, ...target, keep: only(true), ...changes.properties },
        required: ['cid', 'keep'],
        description:
          'If `keep` is true and the pin exists, the `add` operation changes only the options that you specify'
      }),
      form('BatchSet', '`set`', {
        ...changes,
        properties: { op: { const: 'set' }, ...target, skip_equal: { type: 'boolean' }, ...changes.properties },
        required: ['op', 'cid'],
        description:
          'The `set` operation changes the options of an existing pin. With `skip_equal`, it ignores those that have their current value'
      }),
      form('BatchRemove', '`rm`', {
        type: 'object',
        properties: { op: { const: 'rm' }, ...target, force: { type: 'boolean' } },
        additionalProperties: false,
        required: ['op', 'cid'],
        description: 'The `rm` operation removes a pin. `force` removes all its owners'
      })
    ]
  }
})

export const backupLine = named('BackupLine', (define) => ({
  description: 'One line of a backup: the header first, the footer last, and entries between them',
  anyOf: [BackupHeader, BackupEntry, BackupFooter].map((type) => type.schema(define))
}))

export const event = named('Event', (define) => ({
  description: 'The data of a server-sent event. Its schema depends on the event type',
  oneOf: [
    { ...Pin.schema(define), description: 'pin:put' },
    { ...PinDeleteEvent.schema(define), description: 'pin:delete' },
    { ...PinStatusEvent.schema(define), description: 'pin:status' },
    { ...PinResultEvent.schema(define), description: 'pin:complete, pin:failed' },
    { ...CheckEvent.schema(define), description: 'check:changed' },
    { ...PeerEvent.schema(define), description: 'peer:joined, peer:left' },
    { ...AliasEvent.schema(define), description: 'alias:changed' },
    { ...Alert.schema(define), description: 'alert' },
    { ...CodedPinEvent.schema(define), description: 'erasure:critical, erasure:healthy' },
    { ...ResetEvent.schema(define), description: 'reset' }
  ]
}))
