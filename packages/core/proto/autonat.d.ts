// Code generated from autonat.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Message {
    type?: number;
    dial?: Dial;
    dialResponse?: DialResponse;
}
export declare namespace Message {
    const codec: () => Codec<Message>;
    interface MessageTypeFieldEvent {
        field: '$.type';
        value: number;
    }
    interface MessageDialPeerIdFieldEvent {
        field: '$.dial.peer.id';
        value: Uint8Array;
    }
    interface MessageDialPeerAddrsFieldEvent {
        field: '$.dial.peer.addrs[]';
        index: number;
        value: Uint8Array;
    }
    interface MessageDialResponseStatusFieldEvent {
        field: '$.dialResponse.status';
        value: number;
    }
    interface MessageDialResponseAddrFieldEvent {
        field: '$.dialResponse.addr';
        value: Uint8Array;
    }
    function encode(obj: Partial<Message>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Message;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Message>): Generator<MessageTypeFieldEvent | MessageDialPeerIdFieldEvent | MessageDialPeerAddrsFieldEvent | MessageDialResponseStatusFieldEvent | MessageDialResponseAddrFieldEvent>;
}
export interface Dial {
    peer?: PeerInfo;
}
export declare namespace Dial {
    const codec: () => Codec<Dial>;
    interface DialPeerIdFieldEvent {
        field: '$.peer.id';
        value: Uint8Array;
    }
    interface DialPeerAddrsFieldEvent {
        field: '$.peer.addrs[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<Dial>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Dial>): Dial;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Dial>): Generator<DialPeerIdFieldEvent | DialPeerAddrsFieldEvent>;
}
export interface PeerInfo {
    id: Uint8Array;
    addrs: Uint8Array[];
}
export declare namespace PeerInfo {
    const codec: () => Codec<PeerInfo>;
    interface PeerInfoIdFieldEvent {
        field: '$.id';
        value: Uint8Array;
    }
    interface PeerInfoAddrsFieldEvent {
        field: '$.addrs[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<PeerInfo>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PeerInfo>): PeerInfo;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PeerInfo>): Generator<PeerInfoIdFieldEvent | PeerInfoAddrsFieldEvent>;
}
export interface DialResponse {
    status?: number;
    addr?: Uint8Array;
}
export declare namespace DialResponse {
    const codec: () => Codec<DialResponse>;
    interface DialResponseStatusFieldEvent {
        field: '$.status';
        value: number;
    }
    interface DialResponseAddrFieldEvent {
        field: '$.addr';
        value: Uint8Array;
    }
    function encode(obj: Partial<DialResponse>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<DialResponse>): DialResponse;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<DialResponse>): Generator<DialResponseStatusFieldEvent | DialResponseAddrFieldEvent>;
}
