// Code generated from deltas.proto by "npm run proto". DO NOT EDIT.
/* eslint-disable require-yield */
import { decodeMessage, encodeMessage, MaxLengthError, message, streamMessage } from 'protons-runtime';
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
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    heads: [],
                    blocks: [],
                    end: 0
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
                    blocks: 0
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
