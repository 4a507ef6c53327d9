// The life of a process that constructs shapes. A thread of the node starts it, kills it and reaps it. No other thread signals
// its id, which the kernel may give to another process as soon as it is reaped.
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <future>
#include <string>
#include <system_error>
#include <thread>

#include "CMaps.h"

namespace {
// Returns the process's id, or an errno below zero.
pid_t spawn(std::string command, std::string argument, int socket) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, socket, STDIN_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);

  sigset_t signals;
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

  // The node's environment may hold secrets. A backtrace would delay the end of a crashed process by seconds.
  const char *path = std::getenv("LD_LIBRARY_PATH");
  std::string libraries = std::string("LD_LIBRARY_PATH=") + (path != nullptr ? path : "");
  std::string backtrace = "SWIFT_BACKTRACE=enable=no";
  std::string name = "apus";
  std::array<char *, 3> environment = {backtrace.data(), path != nullptr ? libraries.data() : nullptr, nullptr};
  std::array<char *, 4> words = {name.data(), command.data(), argument.data(), nullptr};

  // This path leads to the running program even after an upgrade has replaced its file.
  pid_t process = 0;
  const int code = posix_spawn(&process, "/proc/self/exe", &actions, &attributes, words.data(), environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  return code == 0 ? process : -code;
}

// Whether either end of the socket is shut down within the time; -1 waits for ever.
bool ends(int socket, int milliseconds) {
  pollfd watched = {socket, POLLRDHUP, 0};
  while (poll(&watched, 1, milliseconds) < 0 && errno == EINTR) {
  }
  return watched.revents != 0;
}

// The kernel kills a helper when the thread that has started it ends. So this thread lasts for as long as the helper.
void keep(const char *command, const char *argument, int own, int other, std::promise<pid_t> started) {
  const int watched = fcntl(own, F_DUPFD_CLOEXEC, 0);
  const pid_t process = watched < 0 ? -errno : spawn(command, argument, other);
  started.set_value(process);
  if (process > 0) {
    ends(watched, -1);
    kill(process, SIGKILL);
    while (waitpid(process, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
  if (watched >= 0) close(watched);
}
}  // namespace

int apus_helper_start(const char *command, const char *argument, int *socket) {
  std::array<int, 2> pair = {};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) return -errno;
  pid_t process = 0;
  try {
    std::promise<pid_t> started;
    std::future<pid_t> result = started.get_future();
    std::thread(keep, command, argument, pair[0], pair[1], std::move(started)).detach();
    process = result.get();
  } catch (const std::system_error &error) {
    process = -error.code().value();
  }
  close(pair[1]);
  if (process < 0) close(pair[0]);
  *socket = pair[0];
  return process;
}

bool apus_helper_confine(size_t bytes) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_NAME, "apus-shapes");
  // Where the machine runs out of memory, the kernel has to kill a helper before it kills the node.
  std::ofstream("/proc/self/oom_score_adj") << 1000;

  const rlimit none = {0, 0};
  rlimit data = {};
  getrlimit(RLIMIT_DATA, &data);
  data.rlim_max = std::min<rlim_t>(data.rlim_cur, bytes);
  data.rlim_cur = data.rlim_max;
  // The node may have ended before the first line.
  return setrlimit(RLIMIT_CORE, &none) == 0 && setrlimit(RLIMIT_DATA, &data) == 0 && chdir("/") == 0 && !ends(STDIN_FILENO, 0);
}

apus_helper_usage apus_helper_usage_of(int process) {
  size_t size = 0;
  size_t resident = 0;
  size_t shared = 0;
  std::ifstream("/proc/" + std::to_string(process) + "/statm") >> size >> resident >> shared;

  clockid_t clock = 0;
  timespec time = {};
  if (clock_getcpuclockid(process, &clock) == 0) clock_gettime(clock, &time);
  return {(resident - shared) * static_cast<size_t>(getpagesize()), (time.tv_sec * 1000) + (time.tv_nsec / 1000000)};
}
