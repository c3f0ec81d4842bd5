// Code generated from bitswap.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Message {
    wantlist?: Wantlist;
    blocks: Uint8Array[];
    payload: Block[];
    blockPresences: BlockPresence[];
}
export declare namespace Message {
    const codec: () => Codec<Message>;
    interface MessageWantlistEntriesCidFieldEvent {
        field: '$.wantlist.entries[].cid';
        value: Uint8Array;
        index: number;
    }
    interface MessageWantlistEntriesPriorityFieldEvent {
        field: '$.wantlist.entries[].priority';
        value: number;
        index: number;
    }
    interface MessageWantlistEntriesCancelFieldEvent {
        field: '$.wantlist.entries[].cancel';
        value: boolean;
        index: number;
    }
    interface MessageWantlistEntriesWantTypeFieldEvent {
        field: '$.wantlist.entries[].wantType';
        value: number;
        index: number;
    }
    interface MessageWantlistEntriesSendDontHaveFieldEvent {
        field: '$.wantlist.entries[].sendDontHave';
        value: boolean;
        index: number;
    }
    interface MessageWantlistFullFieldEvent {
        field: '$.wantlist.full';
        value: boolean;
    }
    interface MessageBlocksFieldEvent {
        field: '$.blocks[]';
        index: number;
        value: Uint8Array;
    }
    interface MessagePayloadPrefixFieldEvent {
        field: '$.payload[].prefix';
        value: Uint8Array;
        index: number;
    }
    interface MessagePayloadDataFieldEvent {
        field: '$.payload[].data';
        value: Uint8Array;
        index: number;
    }
    interface MessageBlockPresencesCidFieldEvent {
        field: '$.blockPresences[].cid';
        value: Uint8Array;
        index: number;
    }
    interface MessageBlockPresencesTypeFieldEvent {
        field: '$.blockPresences[].type';
        value: number;
        index: number;
    }
    function encode(obj: Partial<Message>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Message;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Generator<MessageWantlistEntriesCidFieldEvent | MessageWantlistEntriesPriorityFieldEvent | MessageWantlistEntriesCancelFieldEvent | MessageWantlistEntriesWantTypeFieldEvent | MessageWantlistEntriesSendDontHaveFieldEvent | MessageWantlistFullFieldEvent | MessageBlocksFieldEvent | MessagePayloadPrefixFieldEvent | MessagePayloadDataFieldEvent | MessageBlockPresencesCidFieldEvent | MessageBlockPresencesTypeFieldEvent>;
}
export interface Wantlist {
    entries: Entry[];
    full: boolean;
}
export declare namespace Wantlist {
    const codec: () => Codec<Wantlist>;
    interface WantlistEntriesCidFieldEvent {
        field: '$.entries[].cid';
        value: Uint8Array;
        index: number;
    }
    interface WantlistEntriesPriorityFieldEvent {
        field: '$.entries[].priority';
        value: number;
        index: number;
    }
    interface WantlistEntriesCancelFieldEvent {
        field: '$.entries[].cancel';
        value: boolean;
        index: number;
    }
    interface WantlistEntriesWantTypeFieldEvent {
        field: '$.entries[].wantType';
        value: number;
        index: number;
    }
    interface WantlistEntriesSendDontHaveFieldEvent {
        field: '$.entries[].sendDontHave';
        value: boolean;
        index: number;
    }
    interface WantlistFullFieldEvent {
        field: '$.full';
        value: boolean;
    }
    function encode(obj: Partial<Wantlist>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Wantlist>): Wantlist;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Wantlist>): Generator<WantlistEntriesCidFieldEvent | WantlistEntriesPriorityFieldEvent | WantlistEntriesCancelFieldEvent | WantlistEntriesWantTypeFieldEvent | WantlistEntriesSendDontHaveFieldEvent | WantlistFullFieldEvent>;
}
export interface Entry {
    cid?: Uint8Array;
    priority?: number;
    cancel?: boolean;
    wantType?: number;
    sendDontHave?: boolean;
}
export declare namespace Entry {
    const codec: () => Codec<Entry>;
    interface EntryCidFieldEvent {
        field: '$.cid';
        value: Uint8Array;
    }
    interface EntryPriorityFieldEvent {
        field: '$.priority';
        value: number;
    }
    interface EntryCancelFieldEvent {
        field: '$.cancel';
        value: boolean;
    }
    interface EntryWantTypeFieldEvent {
        field: '$.wantType';
        value: number;
    }
    interface EntrySendDontHaveFieldEvent {
        field: '$.sendDontHave';
        value: boolean;
    }
    function encode(obj: Partial<Entry>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Entry>): Entry;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Entry>): Generator<EntryCidFieldEvent | EntryPriorityFieldEvent | EntryCancelFieldEvent | EntryWantTypeFieldEvent | EntrySendDontHaveFieldEvent>;
}
export interface Block {
    prefix?: Uint8Array;
    data?: Uint8Array;
}
export declare namespace Block {
    const codec: () => Codec<Block>;
    interface BlockPrefixFieldEvent {
        field: '$.prefix';
        value: Uint8Array;
    }
    interface BlockDataFieldEvent {
        field: '$.data';
        value: Uint8Array;
    }
    function encode(obj: Partial<Block>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Block>): Block;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Block>): Generator<BlockPrefixFieldEvent | BlockDataFieldEvent>;
}
export interface BlockPresence {
    cid?: Uint8Array;
    type?: number;
}
export declare namespace BlockPresence {
    const codec: () => Codec<BlockPresence>;
    interface BlockPresenceCidFieldEvent {
        field: '$.cid';
        value: Uint8Array;
    }
    interface BlockPresenceTypeFieldEvent {
        field: '$.type';
        value: number;
    }
    function encode(obj: Partial<BlockPresence>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BlockPresence>): BlockPresence;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BlockPresence>): Generator<BlockPresenceCidFieldEvent | BlockPresenceTypeFieldEvent>;
}
export interface RawMessage {
    wantlist?: Uint8Array;
    blocks: Uint8Array[];
    payload: Uint8Array[];
    blockPresences: Uint8Array[];
}
export declare namespace RawMessage {
    const codec: () => Codec<RawMessage>;
    interface RawMessageWantlistFieldEvent {
        field: '$.wantlist';
        value: Uint8Array;
    }
    interface RawMessageBlocksFieldEvent {
        field: '$.blocks[]';
        index: number;
        value: Uint8Array;
    }
    interface RawMessagePayloadFieldEvent {
        field: '$.payload[]';
        index: number;
        value: Uint8Array;
    }
    interface RawMessageBlockPresencesFieldEvent {
        field: '$.blockPresences[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<RawMessage>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RawMessage>): RawMessage;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RawMessage>): Generator<RawMessageWantlistFieldEvent | RawMessageBlocksFieldEvent | RawMessagePayloadFieldEvent | RawMessageBlockPresencesFieldEvent>;
}
export interface RawWantlist {
    entries: Uint8Array[];
    full: boolean;
}
export declare namespace RawWantlist {
    const codec: () => Codec<RawWantlist>;
    interface RawWantlistEntriesFieldEvent {
        field: '$.entries[]';
        index: number;
        value: Uint8Array;
    }
    interface RawWantlistFullFieldEvent {
        field: '$.full';
        value: boolean;
    }
    function encode(obj: Partial<RawWantlist>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RawWantlist>): RawWantlist;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RawWantlist>): Generator<RawWantlistEntriesFieldEvent | RawWantlistFullFieldEvent>;
}
