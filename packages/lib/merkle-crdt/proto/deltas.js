// Code generated from deltas.proto by "npm run proto". DO NOT EDIT.
/* eslint-disable require-yield */
import { decodeMessage, encodeMessage, MaxLengthError, message, streamMessage } from 'protons-runtime';
import { alloc as uint8ArrayAlloc } from 'uint8arrays/alloc';
export var Request;
(function (Request) {
    let _codec;
    Request.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if (obj.heads != null) {
                    w.uint32(10);
                    Empty.codec().encode(obj.heads, w);
                }
                if (obj.range != null) {
                    w.uint32(18);
                    Range.codec().encode(obj.range, w);
                }
                if (obj.subscribe != null) {
                    w.uint32(26);
                    Empty.codec().encode(obj.subscribe, w);
                }
                if (obj.history != null) {
                    w.uint32(34);
                    HistoryRequest.codec().encode(obj.history, w);
                }
                if (obj.base != null) {
                    w.uint32(42);
                    BaseRequest.codec().encode(obj.base, w);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {};
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.heads = Empty.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.heads
                            });
                            break;
                        }
                        case 2: {
                            obj.range = Range.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.range
                            });
                            break;
                        }
                        case 3: {
                            obj.subscribe = Empty.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.subscribe
                            });
                            break;
                        }
                        case 4: {
                            obj.history = HistoryRequest.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.history
                            });
                            break;
                        }
                        case 5: {
                            obj.base = BaseRequest.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.base
                            });
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield* Empty.codec().stream(reader, reader.uint32(), `${prefix}.heads`, {
                                limits: opts.limits?.heads
                            });
                            break;
                        }
                        case 2: {
                            yield* Range.codec().stream(reader, reader.uint32(), `${prefix}.range`, {
                                limits: opts.limits?.range
                            });
                            break;
                        }
                        case 3: {
                            yield* Empty.codec().stream(reader, reader.uint32(), `${prefix}.subscribe`, {
                                limits: opts.limits?.subscribe
                            });
                            break;
                        }
                        case 4: {
                            yield* HistoryRequest.codec().stream(reader, reader.uint32(), `${prefix}.history`, {
                                limits: opts.limits?.history
                            });
                            break;
                        }
                        case 5: {
                            yield* BaseRequest.codec().stream(reader, reader.uint32(), `${prefix}.base`, {
                                limits: opts.limits?.base
                            });
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, Request.codec());
    }
    Request.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Request.codec(), opts);
    }
    Request.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Request.codec(), opts);
    }
    Request.stream = stream;
})(Request || (Request = {}));
export var Empty;
(function (Empty) {
    let _codec;
    Empty.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {};
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, Empty.codec());
    }
    Empty.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Empty.codec(), opts);
    }
    Empty.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Empty.codec(), opts);
    }
    Empty.stream = stream;
})(Empty || (Empty = {}));
export var Range;
(function (Range) {
    let _codec;
    Range.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if (obj.wanted != null && obj.wanted.length > 0) {
                    for (const value of obj.wanted) {
                        w.uint32(10);
                        w.bytes(value);
                    }
                }
                if (obj.known != null && obj.known.length > 0) {
                    for (const value of obj.known) {
                        w.uint32(18);
                        w.bytes(value);
                    }
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    wanted: [],
                    known: []
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.wanted != null && obj.wanted.length === opts.limits.wanted) {
                                throw new MaxLengthError('Decode error - repeated field "wanted" had too many elements');
                            }
                            obj.wanted.push(reader.bytes());
                            break;
                        }
                        case 2: {
                            if (opts.limits?.known != null && obj.known.length === opts.limits.known) {
                                throw new MaxLengthError('Decode error - repeated field "known" had too many elements');
                            }
                            obj.known.push(reader.bytes());
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const obj = {
                    wanted: 0,
                    known: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.wanted != null && obj.wanted === opts.limits.wanted) {
                                throw new MaxLengthError('Streaming decode error - repeated field "wanted" had too many elements');
                            }
                            yield {
                                field: `${prefix}.wanted[]`,
                                index: obj.wanted,
                                value: reader.bytes()
                            };
                            obj.wanted++;
                            break;
                        }
                        case 2: {
                            if (opts.limits?.known != null && obj.known === opts.limits.known) {
                                throw new MaxLengthError('Streaming decode error - repeated field "known" had too many elements');
                            }
                            yield {
                                field: `${prefix}.known[]`,
                                index: obj.known,
                                value: reader.bytes()
                            };
                            obj.known++;
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, Range.codec());
    }
    Range.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Range.codec(), opts);
    }
    Range.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Range.codec(), opts);
    }
    Range.stream = stream;
})(Range || (Range = {}));
export var HistoryRequest;
(function (HistoryRequest) {
    let _codec;
    HistoryRequest.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if (obj.blocks != null && obj.blocks.length > 0) {
                    for (const value of obj.blocks) {
                        w.uint32(10);
                        w.bytes(value);
                    }
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    blocks: []
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.blocks != null && obj.blocks.length === opts.limits.blocks) {
                                throw new MaxLengthError('Decode error - repeated field "blocks" had too many elements');
                            }
                            obj.blocks.push(reader.bytes());
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const obj = {
                    blocks: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.blocks != null && obj.blocks === opts.limits.blocks) {
                                throw new MaxLengthError('Streaming decode error - repeated field "blocks" had too many elements');
                            }
                            yield {
                                field: `${prefix}.blocks[]`,
                                index: obj.blocks,
                                value: reader.bytes()
                            };
                            obj.blocks++;
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, HistoryRequest.codec());
    }
    HistoryRequest.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, HistoryRequest.codec(), opts);
    }
    HistoryRequest.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, HistoryRequest.codec(), opts);
    }
    HistoryRequest.stream = stream;
})(HistoryRequest || (HistoryRequest = {}));
export var BaseRequest;
(function (BaseRequest) {
    let _codec;
    BaseRequest.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.manifest != null && obj.manifest.byteLength > 0)) {
                    w.uint32(10);
                    w.bytes(obj.manifest);
                }
                if ((obj.after != null && obj.after !== '')) {
                    w.uint32(18);
                    w.string(obj.after);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    manifest: uint8ArrayAlloc(0),
                    after: ''
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.manifest = reader.bytes();
                            break;
                        }
                        case 2: {
                            obj.after = reader.string();
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield {
                                field: `${prefix}.manifest`,
                                value: reader.bytes()
                            };
                            break;
                        }
                        case 2: {
                            yield {
                                field: `${prefix}.after`,
                                value: reader.string()
                            };
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, BaseRequest.codec());
    }
    BaseRequest.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, BaseRequest.codec(), opts);
    }
    BaseRequest.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, BaseRequest.codec(), opts);
    }
    BaseRequest.stream = stream;
})(BaseRequest || (BaseRequest = {}));
export var HistoryReport;
(function (HistoryReport) {
    let _codec;
    HistoryReport.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.isArchive != null && obj.isArchive !== false)) {
                    w.uint32(8);
                    w.bool(obj.isArchive);
                }
                if ((obj.isPruned != null && obj.isPruned !== false)) {
                    w.uint32(16);
                    w.bool(obj.isPruned);
                }
                if ((obj.hasBlocks != null && obj.hasBlocks !== false)) {
                    w.uint32(24);
                    w.bool(obj.hasBlocks);
                }
                if (obj.folded != null && obj.folded.length > 0) {
                    for (const value of obj.folded) {
                        w.uint32(34);
                        w.bytes(value);
                    }
                }
                if ((obj.blocks != null && obj.blocks !== 0)) {
                    w.uint32(41);
                    w.double(obj.blocks);
                }
                if ((obj.size != null && obj.size !== 0)) {
                    w.uint32(49);
                    w.double(obj.size);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    isArchive: false,
                    isPruned: false,
                    hasBlocks: false,
                    folded: [],
                    blocks: 0,
                    size: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.isArchive = reader.bool();
                            break;
                        }
                        case 2: {
                            obj.isPruned = reader.bool();
                            break;
                        }
                        case 3: {
                            obj.hasBlocks = reader.bool();
                            break;
                        }
                        case 4: {
                            if (opts.limits?.folded != null && obj.folded.length === opts.limits.folded) {
                                throw new MaxLengthError('Decode error - repeated field "folded" had too many elements');
                            }
                            obj.folded.push(reader.bytes());
                            break;
                        }
                        case 5: {
                            obj.blocks = reader.double();
                            break;
                        }
                        case 6: {
                            obj.size = reader.double();
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const obj = {
                    folded: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield {
                                field: `${prefix}.isArchive`,
                                value: reader.bool()
                            };
                            break;
                        }
                        case 2: {
                            yield {
                                field: `${prefix}.isPruned`,
                                value: reader.bool()
                            };
                            break;
                        }
                        case 3: {
                            yield {
                                field: `${prefix}.hasBlocks`,
                                value: reader.bool()
                            };
                            break;
                        }
                        case 4: {
                            if (opts.limits?.folded != null && obj.folded === opts.limits.folded) {
                                throw new MaxLengthError('Streaming decode error - repeated field "folded" had too many elements');
                            }
                            yield {
                                field: `${prefix}.folded[]`,
                                index: obj.folded,
                                value: reader.bytes()
                            };
                            obj.folded++;
                            break;
                        }
                        case 5: {
                            yield {
                                field: `${prefix}.blocks`,
                                value: reader.double()
                            };
                            break;
                        }
                        case 6: {
                            yield {
                                field: `${prefix}.size`,
                                value: reader.double()
                            };
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, HistoryReport.codec());
    }
    HistoryReport.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, HistoryReport.codec(), opts);
    }
    HistoryReport.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, HistoryReport.codec(), opts);
    }
    HistoryReport.stream = stream;
})(HistoryReport || (HistoryReport = {}));
export var Row;
(function (Row) {
    let _codec;
    Row.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.key != null && obj.key !== '')) {
                    w.uint32(10);
                    w.string(obj.key);
                }
                if ((obj.value != null && obj.value.byteLength > 0)) {
                    w.uint32(18);
                    w.bytes(obj.value);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    key: '',
                    value: uint8ArrayAlloc(0)
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.key = reader.string();
                            break;
                        }
                        case 2: {
                            obj.value = reader.bytes();
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield {
                                field: `${prefix}.key`,
                                value: reader.string()
                            };
                            break;
                        }
                        case 2: {
                            yield {
                                field: `${prefix}.value`,
                                value: reader.bytes()
                            };
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, Row.codec());
    }
    Row.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Row.codec(), opts);
    }
    Row.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Row.codec(), opts);
    }
    Row.stream = stream;
})(Row || (Row = {}));
export var Response;
(function (Response) {
    let _codec;
    Response.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if (obj.heads != null && obj.heads.length > 0) {
                    for (const value of obj.heads) {
                        w.uint32(10);
                        w.bytes(value);
                    }
                }
                if (obj.blocks != null && obj.blocks.length > 0) {
                    for (const value of obj.blocks) {
                        w.uint32(18);
                        w.bytes(value);
                    }
                }
                if ((obj.end != null && obj.end !== 0)) {
                    w.uint32(24);
                    w.uint32(obj.end);
                }
                if (obj.history != null) {
                    w.uint32(34);
                    HistoryReport.codec().encode(obj.history, w);
                }
                if (obj.manifest != null) {
                    w.uint32(42);
                    w.bytes(obj.manifest);
                }
                if (obj.rows != null && obj.rows.length > 0) {
                    for (const value of obj.rows) {
                        w.uint32(50);
                        Row.codec().encode(value, w);
                    }
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    heads: [],
                    blocks: [],
                    end: 0,
                    rows: []
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.heads != null && obj.heads.length === opts.limits.heads) {
                                throw new MaxLengthError('Decode error - repeated field "heads" had too many elements');
                            }
                            obj.heads.push(reader.bytes());
                            break;
                        }
                        case 2: {
                            if (opts.limits?.blocks != null && obj.blocks.length === opts.limits.blocks) {
                                throw new MaxLengthError('Decode error - repeated field "blocks" had too many elements');
                            }
                            obj.blocks.push(reader.bytes());
                            break;
                        }
                        case 3: {
                            obj.end = reader.uint32();
                            break;
                        }
                        case 4: {
                            obj.history = HistoryReport.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.history
                            });
                            break;
                        }
                        case 5: {
                            obj.manifest = reader.bytes();
                            break;
                        }
                        case 6: {
                            if (opts.limits?.rows != null && obj.rows.length === opts.limits.rows) {
                                throw new MaxLengthError('Decode error - repeated field "rows" had too many elements');
                            }
                            obj.rows.push(Row.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.rows$
                            }));
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
                return obj;
            }, function* (reader, length, prefix, opts = {}) {
                const obj = {
                    heads: 0,
                    blocks: 0,
                    rows: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            if (opts.limits?.heads != null && obj.heads === opts.limits.heads) {
                                throw new MaxLengthError('Streaming decode error - repeated field "heads" had too many elements');
                            }
                            yield {
                                field: `${prefix}.heads[]`,
                                index: obj.heads,
                                value: reader.bytes()
                            };
                            obj.heads++;
                            break;
                        }
                        case 2: {
                            if (opts.limits?.blocks != null && obj.blocks === opts.limits.blocks) {
                                throw new MaxLengthError('Streaming decode error - repeated field "blocks" had too many elements');
                            }
                            yield {
                                field: `${prefix}.blocks[]`,
                                index: obj.blocks,
                                value: reader.bytes()
                            };
                            obj.blocks++;
                            break;
                        }
                        case 3: {
                            yield {
                                field: `${prefix}.end`,
                                value: reader.uint32()
                            };
                            break;
                        }
                        case 4: {
                            yield* HistoryReport.codec().stream(reader, reader.uint32(), `${prefix}.history`, {
                                limits: opts.limits?.history
                            });
                            break;
                        }
                        case 5: {
                            yield {
                                field: `${prefix}.manifest`,
                                value: reader.bytes()
                            };
                            break;
                        }
                        case 6: {
                            if (opts.limits?.rows != null && obj.rows === opts.limits.rows) {
                                throw new MaxLengthError('Streaming decode error - repeated field "rows" had too many elements');
                            }
                            for (const evt of Row.codec().stream(reader, reader.uint32(), `${prefix}.rows[]`, {
                                limits: opts.limits?.rows$
                            })) {
                                yield {
                                    ...evt,
                                    index: obj.rows
                                };
                            }
                            obj.rows++;
                            break;
                        }
                        default: {
                            reader.skipType(tag & 7);
                            break;
                        }
                    }
                }
            });
        }
        return _codec;
    };
    function encode(obj) {
        return encodeMessage(obj, Response.codec());
    }
    Response.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Response.codec(), opts);
    }
    Response.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Response.codec(), opts);
    }
    Response.stream = stream;
})(Response || (Response = {}));
