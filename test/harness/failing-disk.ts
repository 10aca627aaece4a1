/**
 * Disk fault injection for real processes, as an `LD_PRELOAD` library. fsync fails with EIO for a file whose directory
 * contains the marker file `fsync-fails`. A write that would grow a file fails with EDQUOT if the directory contains
 * `quota-full`. Each failure appends one byte to the marker. The library is compiled with gcc when a test needs it.
 */
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { C_COMPILER } from './prerequisites/catalog.ts'
import { need } from './prerequisites/prerequisite.ts'
import { must } from './run-command.ts'

const FSYNC_FAILS = 'fsync-fails'
const QUOTA_FULL = 'quota-full'

const SOURCE = `
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_marked(int fd, const char *name) {
  char link[64], path[PATH_MAX + 32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  if (length <= 0) return 0;
  path[length] = 0;
  char *slash = strrchr(path, '/');
  if (slash == NULL) return 0;
  strcpy(slash + 1, name);
  int mark = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (mark < 0) return 0;
  ssize_t written = syscall(SYS_write, mark, "x", 1);
  close(mark);
  return written == 1;
}

static int sync_or_fail(long call, int fd) {
  if (is_marked(fd, "${FSYNC_FAILS}")) {
    errno = EIO;
    return -1;
  }
  return (int)syscall(call, fd);
}

int fsync(int fd) { return sync_or_fail(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_or_fail(SYS_fdatasync, fd); }

/* A negative offset means the current file position. */
static int is_refused(int fd, size_t count, off_t at) {
  struct stat file;
  if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) return 0;
  if (at < 0) at = lseek(fd, 0, SEEK_CUR);
  if (at + (off_t)count <= file.st_size || !is_marked(fd, "${QUOTA_FULL}")) return 0;
  errno = EDQUOT;
  return 1;
}

ssize_t write(int fd, const void *bytes, size_t count) {
  return is_refused(fd, count, -1) ? -1 : syscall(SYS_write, fd, bytes, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off_t at) {
  return is_refused(fd, count, at) ? -1 : syscall(SYS_pwrite64, fd, bytes, count, at);
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) { return pwrite64(fd, bytes, count, at); }
`

export type FailingDisk = {
  /** The value for `LD_PRELOAD`. */
  readonly library: string
  /** Makes every fsync of a file in this directory fail. */
  fail(directory: string): void
  /** The number of fsync calls that have failed. */
  failures(directory: string): number
  heal(directory: string): void
  /** Makes every write that would grow a file in this directory fail. */
  fillQuota(directory: string): void
  raiseQuota(directory: string): void
  dispose(): void
}

export const buildFailingDisk = (): FailingDisk => {
  need(C_COMPILER)
  const folder = mkdtempSync(join(tmpdir(), 'tutti-disk-'))
  const library = join(folder, 'failing-disk.so')
  must('gcc', ['-shared', '-fPIC', '-O1', '-Wall', '-Werror', '-o', library, '-x', 'c', '-'], SOURCE)
  const mark = (directory: string): string => join(directory, FSYNC_FAILS)
  return {
    library,
    fail: directory => writeFileSync(mark(directory), ''),
    failures: directory => statSync(mark(directory)).size,
    heal: directory => rmSync(mark(directory)),
    fillQuota: directory => writeFileSync(join(directory, QUOTA_FULL), ''),
    raiseQuota: directory => rmSync(join(directory, QUOTA_FULL)),
    dispose: () => rmSync(folder, { recursive: true }),
  }
}
