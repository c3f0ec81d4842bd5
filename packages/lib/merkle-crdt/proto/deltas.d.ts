// Code generated from deltas.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Request {
    heads?: Empty;
    range?: Range;
    subscribe?: Empty;
    history?: HistoryRequest;
    base?: BaseRequest;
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
    interface RequestHistoryBlocksFieldEvent {
        field: '$.history.blocks[]';
        index: number;
        value: Uint8Array;
    }
    interface RequestBaseManifestFieldEvent {
        field: '$.base.manifest';
        value: Uint8Array;
    }
    interface RequestBaseAfterFieldEvent {
        field: '$.base.after';
        value: string;
    }
    function encode(obj: Partial<Request>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Request>): Request;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Request>): Generator<RequestRangeWantedFieldEvent | RequestRangeKnownFieldEvent | RequestHistoryBlocksFieldEvent | RequestBaseManifestFieldEvent | RequestBaseAfterFieldEvent>;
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
export interface HistoryRequest {
    blocks: Uint8Array[];
}
export declare namespace HistoryRequest {
    const codec: () => Codec<HistoryRequest>;
    interface HistoryRequestBlocksFieldEvent {
        field: '$.blocks[]';
        index: number;
        value: Uint8Array;
    }
    function encode(obj: Partial<HistoryRequest>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HistoryRequest>): HistoryRequest;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HistoryRequest>): Generator<HistoryRequestBlocksFieldEvent>;
}
export interface BaseRequest {
    manifest: Uint8Array;
    after: string;
}
export declare namespace BaseRequest {
    const codec: () => Codec<BaseRequest>;
    interface BaseRequestManifestFieldEvent {
        field: '$.manifest';
        value: Uint8Array;
    }
    interface BaseRequestAfterFieldEvent {
        field: '$.after';
        value: string;
    }
    function encode(obj: Partial<BaseRequest>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BaseRequest>): BaseRequest;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BaseRequest>): Generator<BaseRequestManifestFieldEvent | BaseRequestAfterFieldEvent>;
}
export interface HistoryReport {
    isArchive: boolean;
    isPruned: boolean;
    hasBlocks: boolean;
    folded: Uint8Array[];
    blocks: number;
    size: number;
}
export declare namespace HistoryReport {
    const codec: () => Codec<HistoryReport>;
    interface HistoryReportIsArchiveFieldEvent {
        field: '$.isArchive';
        value: boolean;
    }
    interface HistoryReportIsPrunedFieldEvent {
        field: '$.isPruned';
        value: boolean;
    }
    interface HistoryReportHasBlocksFieldEvent {
        field: '$.hasBlocks';
        value: boolean;
    }
    interface HistoryReportFoldedFieldEvent {
        field: '$.folded[]';
        index: number;
        value: Uint8Array;
    }
    interface HistoryReportBlocksFieldEvent {
        field: '$.blocks';
        value: number;
    }
    interface HistoryReportSizeFieldEvent {
        field: '$.size';
        value: number;
    }
    function encode(obj: Partial<HistoryReport>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HistoryReport>): HistoryReport;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HistoryReport>): Generator<HistoryReportIsArchiveFieldEvent | HistoryReportIsPrunedFieldEvent | HistoryReportHasBlocksFieldEvent | HistoryReportFoldedFieldEvent | HistoryReportBlocksFieldEvent | HistoryReportSizeFieldEvent>;
}
export interface Row {
    key: string;
    value: Uint8Array;
}
export declare namespace Row {
    const codec: () => Codec<Row>;
    interface RowKeyFieldEvent {
        field: '$.key';
        value: string;
    }
    interface RowValueFieldEvent {
        field: '$.value';
        value: Uint8Array;
    }
    function encode(obj: Partial<Row>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Row>): Row;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Row>): Generator<RowKeyFieldEvent | RowValueFieldEvent>;
}
export interface Response {
    heads: Uint8Array[];
    blocks: Uint8Array[];
    end: number;
    history?: HistoryReport;
    manifest?: Uint8Array;
    rows: Row[];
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
    interface ResponseHistoryIsArchiveFieldEvent {
        field: '$.history.isArchive';
        value: boolean;
    }
    interface ResponseHistoryIsPrunedFieldEvent {
        field: '$.history.isPruned';
        value: boolean;
    }
    interface ResponseHistoryHasBlocksFieldEvent {
        field: '$.history.hasBlocks';
        value: boolean;
    }
    interface ResponseHistoryFoldedFieldEvent {
        field: '$.history.folded[]';
        index: number;
        value: Uint8Array;
    }
    interface ResponseHistoryBlocksFieldEvent {
        field: '$.history.blocks';
        value: number;
    }
    interface ResponseHistorySizeFieldEvent {
        field: '$.history.size';
        value: number;
    }
    interface ResponseManifestFieldEvent {
        field: '$.manifest';
        value: Uint8Array;
    }
    interface ResponseRowsKeyFieldEvent {
        field: '$.rows[].key';
        value: string;
        index: number;
    }
    interface ResponseRowsValueFieldEvent {
        field: '$.rows[].value';
        value: Uint8Array;
        index: number;
    }
    function encode(obj: Partial<Response>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Response>): Response;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Response>): Generator<ResponseHeadsFieldEvent | ResponseBlocksFieldEvent | ResponseEndFieldEvent | ResponseHistoryIsArchiveFieldEvent | ResponseHistoryIsPrunedFieldEvent | ResponseHistoryHasBlocksFieldEvent | ResponseHistoryFoldedFieldEvent | ResponseHistoryBlocksFieldEvent | ResponseHistorySizeFieldEvent | ResponseManifestFieldEvent | ResponseRowsKeyFieldEvent | ResponseRowsValueFieldEvent>;
}
