// Code generated from dht.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Message {
    type: number;
    key: Uint8Array;
    providerPeers: Peer[];
}
export declare namespace Message {
    const codec: () => Codec<Message>;
    interface MessageTypeFieldEvent {
        field: '$.type';
        value: number;
    }
    interface MessageKeyFieldEvent {
        field: '$.key';
        value: Uint8Array;
    }
    interface MessageProviderPeersIdFieldEvent {
        field: '$.providerPeers[].id';
        value: Uint8Array;
        index: number;
    }
    interface MessageProviderPeersAddrsFieldEvent {
        field: '$.providerPeers[].addrs[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<Message>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Message;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Generator<MessageTypeFieldEvent | MessageKeyFieldEvent | MessageProviderPeersIdFieldEvent | MessageProviderPeersAddrsFieldEvent>;
}
export interface Peer {
    id: Uint8Array;
    addrs: Uint8Array[];
}
export declare namespace Peer {
    const codec: () => Codec<Peer>;
    interface PeerIdFieldEvent {
        field: '$.id';
        value: Uint8Array;
    }
    interface PeerAddrsFieldEvent {
        field: '$.addrs[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<Peer>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Peer>): Peer;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Peer>): Generator<PeerIdFieldEvent | PeerAddrsFieldEvent>;
}
