// Code generated from base.proto by "npm run proto". DO NOT EDIT.
import { decodeMessage, encodeMessage, MaxLengthError, message, streamMessage } from 'protons-runtime';
import { alloc as uint8ArrayAlloc } from 'uint8arrays/alloc';
export var Manifest;
(function (Manifest) {
    let _codec;
    Manifest.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.checksum != null && obj.checksum.byteLength > 0)) {
                    w.uint32(10);
                    w.bytes(obj.checksum);
                }
                if ((obj.size != null && obj.size !== 0)) {
                    w.uint32(17);
                    w.double(obj.size);
                }
                if ((obj.blocks != null && obj.blocks !== 0)) {
                    w.uint32(25);
                    w.double(obj.blocks);
                }
                if ((obj.additions != null && obj.additions !== 0)) {
                    w.uint32(33);
                    w.double(obj.additions);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    checksum: uint8ArrayAlloc(0),
                    size: 0,
                    blocks: 0,
                    additions: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.checksum = reader.bytes();
                            break;
                        }
                        case 2: {
                            obj.size = reader.double();
                            break;
                        }
                        case 3: {
                            obj.blocks = reader.double();
                            break;
                        }
                        case 4: {
                            obj.additions = reader.double();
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
                                field: `${prefix}.checksum`,
                                value: reader.bytes()
                            };
                            break;
                        }
                        case 2: {
                            yield {
                                field: `${prefix}.size`,
                                value: reader.double()
                            };
                            break;
                        }
                        case 3: {
                            yield {
                                field: `${prefix}.blocks`,
                                value: reader.double()
                            };
                            break;
                        }
                        case 4: {
                            yield {
                                field: `${prefix}.additions`,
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
        return encodeMessage(obj, Manifest.codec());
    }
    Manifest.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Manifest.codec(), opts);
    }
    Manifest.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Manifest.codec(), opts);
    }
    Manifest.stream = stream;
})(Manifest || (Manifest = {}));
export var Root;
(function (Root) {
    let _codec;
    Root.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.slot != null && obj.slot !== 0)) {
                    w.uint32(8);
                    w.uint32(obj.slot);
                }
                if ((obj.isPruned != null && obj.isPruned !== false)) {
                    w.uint32(16);
                    w.bool(obj.isPruned);
                }
                if ((obj.isJoining != null && obj.isJoining !== false)) {
                    w.uint32(24);
                    w.bool(obj.isJoining);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    slot: 0,
                    isPruned: false,
                    isJoining: false
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.slot = reader.uint32();
                            break;
                        }
                        case 2: {
                            obj.isPruned = reader.bool();
                            break;
                        }
                        case 3: {
                            obj.isJoining = reader.bool();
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
                                field: `${prefix}.slot`,
                                value: reader.uint32()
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
                                field: `${prefix}.isJoining`,
                                value: reader.bool()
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
        return encodeMessage(obj, Root.codec());
    }
    Root.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Root.codec(), opts);
    }
    Root.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Root.codec(), opts);
    }
    Root.stream = stream;
})(Root || (Root = {}));
export var Schedule;
(function (Schedule) {
    let _codec;
    Schedule.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.history != null && obj.history !== 0)) {
                    w.uint32(9);
                    w.double(obj.history);
                }
                if (obj.checkpoints != null && obj.checkpoints.length > 0) {
                    for (const value of obj.checkpoints) {
                        w.uint32(18);
                        Checkpoint.codec().encode(value, w);
                    }
                }
                if (obj.dependents != null && obj.dependents.length > 0) {
                    for (const value of obj.dependents) {
                        w.uint32(26);
                        w.string(value);
                    }
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    history: 0,
                    checkpoints: [],
                    dependents: []
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.history = reader.double();
                            break;
                        }
                        case 2: {
                            if (opts.limits?.checkpoints != null && obj.checkpoints.length === opts.limits.checkpoints) {
                                throw new MaxLengthError('Decode error - repeated field "checkpoints" had too many elements');
                            }
                            obj.checkpoints.push(Checkpoint.codec().decode(reader, reader.uint32(), {
                                limits: opts.limits?.checkpoints$
                            }));
                            break;
                        }
                        case 3: {
                            if (opts.limits?.dependents != null && obj.dependents.length === opts.limits.dependents) {
                                throw new MaxLengthError('Decode error - repeated field "dependents" had too many elements');
                            }
                            obj.dependents.push(reader.string());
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
                    checkpoints: 0,
                    dependents: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield {
                                field: `${prefix}.history`,
                                value: reader.double()
                            };
                            break;
                        }
                        case 2: {
                            if (opts.limits?.checkpoints != null && obj.checkpoints === opts.limits.checkpoints) {
                                throw new MaxLengthError('Streaming decode error - repeated field "checkpoints" had too many elements');
                            }
                            for (const evt of Checkpoint.codec().stream(reader, reader.uint32(), `${prefix}.checkpoints[]`, {
                                limits: opts.limits?.checkpoints$
                            })) {
                                yield {
                                    ...evt,
                                    index: obj.checkpoints
                                };
                            }
                            obj.checkpoints++;
                            break;
                        }
                        case 3: {
                            if (opts.limits?.dependents != null && obj.dependents === opts.limits.dependents) {
                                throw new MaxLengthError('Streaming decode error - repeated field "dependents" had too many elements');
                            }
                            yield {
                                field: `${prefix}.dependents[]`,
                                index: obj.dependents,
                                value: reader.string()
                            };
                            obj.dependents++;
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
        return encodeMessage(obj, Schedule.codec());
    }
    Schedule.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Schedule.codec(), opts);
    }
    Schedule.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Schedule.codec(), opts);
    }
    Schedule.stream = stream;
})(Schedule || (Schedule = {}));
export var Checkpoint;
(function (Checkpoint) {
    let _codec;
    Checkpoint.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.time != null && obj.time !== 0)) {
                    w.uint32(9);
                    w.double(obj.time);
                }
                if (obj.heads != null && obj.heads.length > 0) {
                    for (const value of obj.heads) {
                        w.uint32(18);
                        w.string(value);
                    }
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    time: 0,
                    heads: []
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.time = reader.double();
                            break;
                        }
                        case 2: {
                            if (opts.limits?.heads != null && obj.heads.length === opts.limits.heads) {
                                throw new MaxLengthError('Decode error - repeated field "heads" had too many elements');
                            }
                            obj.heads.push(reader.string());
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
                    heads: 0
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            yield {
                                field: `${prefix}.time`,
                                value: reader.double()
                            };
                            break;
                        }
                        case 2: {
                            if (opts.limits?.heads != null && obj.heads === opts.limits.heads) {
                                throw new MaxLengthError('Streaming decode error - repeated field "heads" had too many elements');
                            }
                            yield {
                                field: `${prefix}.heads[]`,
                                index: obj.heads,
                                value: reader.string()
                            };
                            obj.heads++;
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
        return encodeMessage(obj, Checkpoint.codec());
    }
    Checkpoint.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, Checkpoint.codec(), opts);
    }
    Checkpoint.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, Checkpoint.codec(), opts);
    }
    Checkpoint.stream = stream;
})(Checkpoint || (Checkpoint = {}));
