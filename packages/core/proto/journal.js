// Code generated from journal.proto by "npm run proto". DO NOT EDIT.
import { decodeMessage, encodeMessage, message, streamMessage } from 'protons-runtime';
import { alloc as uint8ArrayAlloc } from 'uint8arrays/alloc';
export var JournalEntry;
(function (JournalEntry) {
    let _codec;
    JournalEntry.codec = () => {
        if (_codec == null) {
            _codec = message((obj, w, opts = {}) => {
                if (opts.lengthDelimited !== false) {
                    w.fork();
                }
                if ((obj.isRemoval != null && obj.isRemoval !== false)) {
                    w.uint32(8);
                    w.bool(obj.isRemoval);
                }
                if ((obj.key != null && obj.key !== '')) {
                    w.uint32(18);
                    w.string(obj.key);
                }
                if ((obj.value != null && obj.value.byteLength > 0)) {
                    w.uint32(26);
                    w.bytes(obj.value);
                }
                if ((obj.isRepin != null && obj.isRepin !== false)) {
                    w.uint32(32);
                    w.bool(obj.isRepin);
                }
                if (opts.lengthDelimited !== false) {
                    w.ldelim();
                }
            }, (reader, length, opts = {}) => {
                const obj = {
                    isRemoval: false,
                    key: '',
                    value: uint8ArrayAlloc(0),
                    isRepin: false
                };
                const end = length == null ? reader.len : reader.pos + length;
                while (reader.pos < end) {
                    const tag = reader.uint32();
                    switch (tag >>> 3) {
                        case 1: {
                            obj.isRemoval = reader.bool();
                            break;
                        }
                        case 2: {
                            obj.key = reader.string();
                            break;
                        }
                        case 3: {
                            obj.value = reader.bytes();
                            break;
                        }
                        case 4: {
                            obj.isRepin = reader.bool();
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
                                field: `${prefix}.isRemoval`,
                                value: reader.bool()
                            };
                            break;
                        }
                        case 2: {
                            yield {
                                field: `${prefix}.key`,
                                value: reader.string()
                            };
                            break;
                        }
                        case 3: {
                            yield {
                                field: `${prefix}.value`,
                                value: reader.bytes()
                            };
                            break;
                        }
                        case 4: {
                            yield {
                                field: `${prefix}.isRepin`,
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
        return encodeMessage(obj, JournalEntry.codec());
    }
    JournalEntry.encode = encode;
    function decode(buf, opts) {
        return decodeMessage(buf, JournalEntry.codec(), opts);
    }
    JournalEntry.decode = decode;
    function stream(buf, opts) {
        return streamMessage(buf, JournalEntry.codec(), opts);
    }
    JournalEntry.stream = stream;
})(JournalEntry || (JournalEntry = {}));
