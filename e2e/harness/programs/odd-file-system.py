"""Usage: odd-file-system.py DIRECTORY MOUNT_POINT

Mounts a directory with three faults of network shares: listings repeat each name, chmod is refused, and the inode
number of a path changes whenever the path is not in use.
"""
import ctypes
import errno
import os
import sys
import threading
import time

from fusepy import FUSE, FuseOSError, Operations

MS_REMOUNT = 32
EVICTION_SECONDS = 0.005
STAT_FIELDS = ('st_mode', 'st_nlink', 'st_uid', 'st_gid', 'st_size', 'st_blocks')
STATFS_FIELDS = ('f_bsize', 'f_frsize', 'f_blocks', 'f_bfree', 'f_bavail', 'f_files', 'f_ffree', 'f_namemax')

directory, mount_point = sys.argv[1:]


def evict_inodes():
    """A remount evicts the unused inodes of one file system, as memory pressure does. FUSE numbers them again."""
    libc = ctypes.CDLL(None)
    while True:
        libc.mount(None, mount_point.encode(), None, MS_REMOUNT, None)
        time.sleep(EVICTION_SECONDS)


class OddFileSystem(Operations):
    use_ns = True

    def __call__(self, operation, path, *args):
        return super().__call__(operation, directory + path, *args)

    def init(self, path):
        threading.Thread(target=evict_inodes, daemon=True).start()

    def readdir(self, path, handle):
        return ['.', '..'] + 2 * os.listdir(path)

    def chmod(self, path, mode):
        raise FuseOSError(errno.EPERM)

    def getattr(self, path, handle=None):
        stats = os.lstat(path)
        times = {name: getattr(stats, f'{name}_ns') for name in ('st_atime', 'st_mtime', 'st_ctime')}
        return times | {name: getattr(stats, name) for name in STAT_FIELDS}

    def statfs(self, path):
        stats = os.statvfs(path)
        return {name: getattr(stats, name) for name in STATFS_FIELDS}

    def create(self, path, mode):
        return os.open(path, os.O_RDWR | os.O_CREAT, mode)

    def read(self, path, size, offset, handle):
        return os.pread(handle, size, offset)

    def write(self, path, data, offset, handle):
        return os.pwrite(handle, data, offset)

    def truncate(self, path, size, handle=None):
        os.truncate(path, size)

    def release(self, path, handle):
        os.close(handle)

    def rename(self, path, new_path):
        os.rename(path, directory + new_path)

    def symlink(self, path, target):
        os.symlink(target, path)

    def utimens(self, path, times):
        os.utime(path, ns=times, follow_symlinks=False)

    chown = staticmethod(os.lchown)
    mkdir = staticmethod(os.mkdir)
    open = staticmethod(os.open)
    readlink = staticmethod(os.readlink)
    rmdir = staticmethod(os.rmdir)
    unlink = staticmethod(os.unlink)


FUSE(OddFileSystem(), mount_point, foreground=True, nothreads=True, allow_other=True)
