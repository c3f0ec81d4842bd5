// Code generated from base.proto by "npm run proto". DO NOT EDIT.
import type { Codec, DecodeOptions } from 'protons-runtime';
import type { Uint8ArrayList } from 'uint8arraylist';
export interface Manifest {
    checksum: Uint8Array;
    size: number;
    blocks: number;
    additions: number;
}
export declare namespace Manifest {
    const codec: () => Codec<Manifest>;
    interface ManifestChecksumFieldEvent {
        field: '$.checksum';
        value: Uint8Array;
    }
    interface ManifestSizeFieldEvent {
        field: '$.size';
        value: number;
    }
    interface ManifestBlocksFieldEvent {
        field: '$.blocks';
        value: number;
    }
    interface ManifestAdditionsFieldEvent {
        field: '$.additions';
        value: number;
    }
    function encode(obj: Partial<Manifest>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Manifest>): Manifest;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Manifest>): Generator<ManifestChecksumFieldEvent | ManifestSizeFieldEvent | ManifestBlocksFieldEvent | ManifestAdditionsFieldEvent>;
}
export interface Root {
    slot: number;
    isPruned: boolean;
    isJoining: boolean;
}
export declare namespace Root {
    const codec: () => Codec<Root>;
    interface RootSlotFieldEvent {
        field: '$.slot';
        value: number;
    }
    interface RootIsPrunedFieldEvent {
        field: '$.isPruned';
        value: boolean;
    }
    interface RootIsJoiningFieldEvent {
        field: '$.isJoining';
        value: boolean;
    }
    function encode(obj: Partial<Root>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Root>): Root;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Root>): Generator<RootSlotFieldEvent | RootIsPrunedFieldEvent | RootIsJoiningFieldEvent>;
}
export interface Schedule {
    history: number;
    checkpoints: Checkpoint[];
    dependents: string[];
}
export declare namespace Schedule {
    const codec: () => Codec<Schedule>;
    interface ScheduleHistoryFieldEvent {
        field: '$.history';
        value: number;
    }
    interface ScheduleCheckpointsTimeFieldEvent {
        field: '$.checkpoints[].time';
        value: number;
        index: number;
    }
    interface ScheduleCheckpointsHeadsFieldEvent {
        field: '$.checkpoints[].heads[]';
        index: number;
        value: string;
    }
    interface ScheduleDependentsFieldEvent {
        field: '$.dependents[]';
        index: number;
        value: string;
    }
    function encode(obj: Partial<Schedule>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Schedule>): Schedule;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Schedule>): Generator<ScheduleHistoryFieldEvent | ScheduleCheckpointsTimeFieldEvent | ScheduleCheckpointsHeadsFieldEvent | ScheduleDependentsFieldEvent>;
}
export interface Checkpoint {
    time: number;
    heads: string[];
}
export declare namespace Checkpoint {
    const codec: () => Codec<Checkpoint>;
    interface CheckpointTimeFieldEvent {
        field: '$.time';
        value: number;
    }
    interface CheckpointHeadsFieldEvent {
        field: '$.heads[]';
        index: number;
        value: string;
    }
    function encode(obj: Partial<Checkpoint>): Uint8Array;
    function decode(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Checkpoint>): Checkpoint;
    function stream(buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Checkpoint>): Generator<CheckpointTimeFieldEvent | CheckpointHeadsFieldEvent>;
}
