// A disk quota for a process that has this library in LD_PRELOAD: real ones need privileges and a file system that has them.
//
// While the file "$QUOTA_DIRECTORY.quota" exists, the files below that directory may take as many bytes as it says. As with a
// real quota, a write beyond it fails with EDQUOT, and statvfs still shows the free space of the whole disk.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static __thread long long used;

static int count(const char *path, const struct stat *status, int kind, struct FTW *place) {
  if (kind == FTW_F) used += status->st_blocks * 512;
  return 0;
}

/// Whether the file may not grow by these bytes. A negative offset stands for the file's position.
static int is_refused(int file, off_t offset, off_t length) {
  const char *directory = getenv("QUOTA_DIRECTORY");
  struct stat status;
  // The node's log for people is on its standard error.
  if (!directory || file <= 2 || fstat(file, &status) != 0 || !S_ISREG(status.st_mode)) return 0;
  if (offset < 0) offset = status.st_size;
  long long growth = offset + length - status.st_blocks * 512;
  char link[64], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (growth <= 0 || readlink(link, path, sizeof path - 1) < 0 || strstr(path, directory) != path) return 0;
  snprintf(path, sizeof path, "%s.quota", directory);
  FILE *limit = fopen(path, "r");
  if (!limit) return 0;
  long long quota = 0;
  int is_read = fscanf(limit, "%lld", &quota) == 1;
  fclose(limit);
  used = 0;
  nftw(directory, count, 8, FTW_PHYS);
  errno = EDQUOT;
  return is_read && used + growth > quota;
}

#define REAL(name) ((__typeof__(name) *)dlsym(RTLD_NEXT, #name))

ssize_t write(int file, const void *bytes, size_t length) {
  return is_refused(file, -1, length) ? -1 : REAL(write)(file, bytes, length);
}

ssize_t pwrite(int file, const void *bytes, size_t length, off_t offset) {
  return is_refused(file, offset, length) ? -1 : REAL(pwrite)(file, bytes, length, offset);
}

int fallocate(int file, int mode, off_t offset, off_t length) {
  return is_refused(file, offset, length) ? -1 : REAL(fallocate)(file, mode, offset, length);
}

int posix_fallocate(int file, off_t offset, off_t length) {
  return is_refused(file, offset, length) ? EDQUOT : REAL(posix_fallocate)(file, offset, length);
}
