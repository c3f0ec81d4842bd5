/**
 * Bun needs SSE4.2, and otherwise dies with "Illegal instruction" before any script runs. QEMU's default CPU lacks it. A
 * launcher script could test for it, but then the program could not be copied alone, as that of the Go release can. So the
 * executable gets a new entry point, in the padding before its code.
 */

/** Offsets in the headers of an ELF file and of a segment ([System V ABI, chapters 4 and 5](https://gabi.xinuos.com)). */
const HEADER = { machine: 18, entry: 24, segments: 32, segmentSize: 54, segmentCount: 56 }
const SEGMENT = { type: 0, flags: 4, offset: 8, address: 16, physicalAddress: 24, fileSize: 32, memorySize: 40 }
const ELF = Buffer.from('\x7fELF')
const X86_64 = 62
const LOADED = 1
const EXECUTABLE = 1

const MESSAGE = Buffer.from(
  'ipfs-cluster-ctl cannot run, because this CPU lacks SSE4.2. In a virtual machine, select the CPU model "host". ' +
    'Otherwise, run lib/bin/ipfs-cluster-ctl of the archive, which uses Node.js\n'
)

/** The instructions that follow the jump to the original entry point. */
const REPORT = Buffer.concat([
  hex('b8 01000000'), // mov eax, 1 (write)
  hex('bf 02000000'), // mov edi, 2 (standard error)
  hex('48 8d 35 13000000'), // lea rsi, [rip + 19] (the message)
  hex('ba'), // mov edx, length
  int32(MESSAGE.length),
  hex('0f 05'), // syscall
  hex('b8 e7000000'), // mov eax, 231 (exit_group)
  hex('bf 01000000'), // mov edi, 1
  hex('0f 05'), // syscall
  MESSAGE
])

const TEST = Buffer.concat([
  hex('52'), // push rdx, which the dynamic loader passes to the entry point
  hex('b8 01000000'), // mov eax, 1
  hex('0f a2'), // cpuid
  hex('5a'), // pop rdx
  hex('0f ba e1 14'), // bt ecx, 20 (SSE4.2)
  hex('0f 82') // jc, followed by the distance to the original entry point
])

/**
 * Makes a Linux executable for x86-64 explain a missing SSE4.2, and exit with 1. Changes no other file.
 *
 * @throws Error if the file has too little padding
 */
export function addCpuCheck(file: Buffer): void {
  if (!file.subarray(0, ELF.length).equals(ELF) || file.readUInt16LE(HEADER.machine) !== X86_64) return
  const read = (at: number): number => Number(file.readBigUInt64LE(at))
  const add = (at: number, change: number): void => void file.writeBigUInt64LE(BigInt(read(at) + change), at)
  const segments = Array.from(
    { length: file.readUInt16LE(HEADER.segmentCount) },
    (_, index) => read(HEADER.segments) + index * file.readUInt16LE(HEADER.segmentSize)
  ).filter((at) => file.readUInt32LE(at + SEGMENT.type) === LOADED)
  const index = segments.findIndex((at) => (file.readUInt32LE(at + SEGMENT.flags) & EXECUTABLE) !== 0)
  const [previous = 0, code = 0] = segments.slice(index - 1)
  const size = TEST.length + 4 + REPORT.length
  const padding = read(code + SEGMENT.offset) - read(previous + SEGMENT.offset) - read(previous + SEGMENT.fileSize)
  if (index < 1 || padding < size)
    throw new Error('cannot add the CPU check: this version of Bun has no padding before its code')

  for (const field of [SEGMENT.offset, SEGMENT.address, SEGMENT.physicalAddress]) add(code + field, -size)
  for (const field of [SEGMENT.fileSize, SEGMENT.memorySize]) add(code + field, size)
  const start = read(code + SEGMENT.address)
  const jump = int32(read(HEADER.entry) - (start + TEST.length + 4))
  Buffer.concat([TEST, jump, REPORT]).copy(file, read(code + SEGMENT.offset))
  file.writeBigUInt64LE(BigInt(start), HEADER.entry)
}

function hex(text: string): Buffer {
  return Buffer.from(text.replaceAll(' ', ''), 'hex')
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32LE(value)
  return bytes
}
