// Code generated from deltas.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Request {
    heads?: Empty;
    range?: Range;
    subscribe?: Empty;
}
export declare namespace Request {
    const codec: () => Codec<Request>;
    interface RequestRangeWantedFieldEvent {
        field: '$.range.wanted[]';
        index: number;
        value: Uint8Array;
    }
    interface RequestRangeKnownFieldEvent {
        field: '$.range.known[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<Request>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Request>): Request;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Request>): Generator<RequestRangeWantedFieldEvent | RequestRangeKnownFieldEvent>;
}
export interface Empty {
}
export declare namespace Empty {
    const codec: () => Codec<Empty>;
    function encode(obj: Partial<Empty>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Empty>): Empty;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Empty>): Generator<{}>;
}
export interface Range {
    wanted: Uint8Array[];
    known: Uint8Array[];
}
export declare namespace Range {
    const codec: () => Codec<Range>;
    interface RangeWantedFieldEvent {
        field: '$.wanted[]';
        index: number;
        value: Uint8Array;
    }
    interface RangeKnownFieldEvent {
        field: '$.known[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<Range>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Range>): Range;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Range>): Generator<RangeWantedFieldEvent | RangeKnownFieldEvent>;
}
export interface Response {
    heads: Uint8Array[];
    blocks: Uint8Array[];
    end: number;
}
export declare namespace Response {
    const codec: () => Codec<Response>;
    interface ResponseHeadsFieldEvent {
        field: '$.heads[]';
        index: number;
        value: Uint8Array;
    }
    interface ResponseBlocksFieldEvent {
        field: '$.blocks[]';
        index: number;
        value: Uint8Array;
    }
    interface ResponseEndFieldEvent {
        field: '$.end';
        value: number;
    }
    function encode(obj: Partial<Response>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Response>): Response;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Response>): Generator<ResponseHeadsFieldEvent | ResponseBlocksFieldEvent | ResponseEndFieldEvent>;
}
