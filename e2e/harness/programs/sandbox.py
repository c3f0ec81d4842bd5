"""Runs a program with the restrictions of a systemd unit, by the same system calls: sandbox.py KEY=VALUE... PROGRAM ARG..."""
import ctypes, errno, os, resource, socket, subprocess, sys

seccomp = ctypes.CDLL('libseccomp.so.2')
seccomp.seccomp_init.restype = ctypes.c_void_p
ALLOW, KILL, ERRNO = 0x7FFF0000, 0x80000000, 0x00050000
EQUAL, MASKED_EQUAL = 4, 7


class Comparison(ctypes.Structure):
    _fields_ = [('arg', ctypes.c_uint), ('op', ctypes.c_int), ('a', ctypes.c_uint64), ('b', ctypes.c_uint64)]


def load(default, rules):
    context = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(default)))
    for action, name, *comparisons in rules:
        number = seccomp.seccomp_syscall_resolve_name(name.encode())
        array = (Comparison * len(comparisons))(*comparisons)
        seccomp.seccomp_rule_add_array(context, ctypes.c_uint32(action), number, len(comparisons), array)
    assert seccomp.seccomp_load(context) == 0


def calls_of(name):
    if not name.startswith('@'):
        return {name}
    lines = subprocess.check_output(['systemd-analyze', 'syscall-filter', name], text=True).splitlines()[1:]
    return set().union(*(calls_of(line.strip()) for line in lines if line.strip() and '#' not in line))


args = sys.argv[1:]
unit = {}
while '=' in args[0]:
    key, value = args.pop(0).split('=', 1)
    unit[key] = value

if 'RestrictAddressFamilies' in unit:
    allowed = [getattr(socket, name) for name in unit['RestrictAddressFamilies'].split()]
    denied = [family for family in range(64) if family not in allowed]
    load(ALLOW, [(ERRNO | errno.EAFNOSUPPORT, 'socket', Comparison(0, EQUAL, family, 0)) for family in denied])
if 'MemoryDenyWriteExecute' in unit:
    masks = {'mmap': 6, 'mprotect': 4, 'pkey_mprotect': 4}
    load(ALLOW, [(ERRNO | errno.EPERM, name, Comparison(2, MASKED_EQUAL, bits, bits)) for name, bits in masks.items()])
if 'SystemCallFilter' in unit:
    calls = calls_of('@default')
    for name in unit['SystemCallFilter'].split():
        calls = calls - calls_of(name[1:]) if name.startswith('~') else calls | calls_of(name)
    load(ERRNO | errno.EPERM if 'SystemCallErrorNumber' in unit else KILL, [(ALLOW, name) for name in calls])
for key, value in unit.items():
    if key.startswith('Limit'):
        resource.setrlimit(getattr(resource, 'RLIMIT_' + key[5:]), (int(value), int(value)))
os.execvp(args[0], args)
