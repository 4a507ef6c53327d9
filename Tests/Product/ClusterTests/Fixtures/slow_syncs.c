// Makes each sync of a process that has this library in LD_PRELOAD take 150 ms more.
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int file) {
  usleep(150000);
  return (int)syscall(SYS_fdatasync, file);
}
