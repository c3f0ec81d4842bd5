// Code generated from journal.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface JournalEntry {
    isRemoval: boolean;
    key: string;
    value: Uint8Array;
    isRepin: boolean;
}
export declare namespace JournalEntry {
    const codec: () => Codec<JournalEntry>;
    interface JournalEntryIsRemovalFieldEvent {
        field: '$.isRemoval';
        value: boolean;
    }
    interface JournalEntryKeyFieldEvent {
        field: '$.key';
        value: string;
    }
    interface JournalEntryValueFieldEvent {
        field: '$.value';
        value: Uint8Array;
    }
    interface JournalEntryIsRepinFieldEvent {
        field: '$.isRepin';
        value: boolean;
    }
    function encode(obj: Partial<JournalEntry>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<JournalEntry>): JournalEntry;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<JournalEntry>): Generator<JournalEntryIsRemovalFieldEvent | JournalEntryKeyFieldEvent | JournalEntryValueFieldEvent | JournalEntryIsRepinFieldEvent>;
}
