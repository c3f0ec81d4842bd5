// Code generated from broadcast.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Broadcast {
    heads: Head[];
}
export declare namespace Broadcast {
    const codec: () => Codec<Broadcast>;
    interface BroadcastHeadsCidFieldEvent {
        field: '$.heads[].cid';
        value: Uint8Array;
        index: number;
    }
    function encode(obj: Partial<Broadcast>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Broadcast>): Broadcast;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Broadcast>): Generator<BroadcastHeadsCidFieldEvent>;
}
export interface Head {
    cid?: Uint8Array;
}
export declare namespace Head {
    const codec: () => Codec<Head>;
    interface HeadCidFieldEvent {
        field: '$.cid';
        value: Uint8Array;
    }
    function encode(obj: Partial<Head>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Head>): Head;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Head>): Generator<HeadCidFieldEvent>;
}
