// SPDX-License-Identifier: Apache-2.0

// Intercepts libc functions in one process, to shift its clock and to delay, stop or skip its syncs. The fault settings are read on
// each call from a small file, which the tests have mapped into memory (FaultShim.cs). With FAULT_LEAK set, each connection leaks.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct faults {
  int64_t clock_offset_ns;
  int64_t sync_delay_us;
  int64_t skipped_folders;
  int64_t trap_folders; // a sync in one of these folders starts the countdown
  int64_t trap_countdown; // the syncs that may still complete, apart from the log's; negative once one is stopped
};

// The values of DataFolders in FaultShim.cs.
enum { LOG = 1, STORE = 2, STAGING = 4, OTHER = 8 };

static volatile struct faults *faults;

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_fdatasync)(int);
static int (*real_fsync)(int);
static int (*real_accept4)(int, __SOCKADDR_ARG, socklen_t *, int);
static void *(*real_dlsym)(void *, const char *);

static void find_real_functions(void) {
  if (real_fsync) return;
  static const char *const versions[] = {"GLIBC_2.2.5", "GLIBC_2.17", "GLIBC_2.34"};
  for (unsigned i = 0; i < sizeof versions / sizeof *versions && !real_dlsym; i++)
    real_dlsym = dlvsym(RTLD_NEXT, "dlsym", versions[i]);
  if (!real_dlsym) abort();
  real_clock_gettime = real_dlsym(RTLD_NEXT, "clock_gettime");
  real_accept4 = real_dlsym(RTLD_NEXT, "accept4");
  real_fdatasync = real_dlsym(RTLD_NEXT, "fdatasync");
  real_fsync = real_dlsym(RTLD_NEXT, "fsync");
}

__attribute__((constructor)) static void attach(void) {
  find_real_functions();
  const char *path = getenv("FAULT_SHIM");
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (file < 0) return;
  void *mapped = mmap(NULL, sizeof *faults, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
  if (mapped != MAP_FAILED) faults = mapped;
}

int accept4(int listener, __SOCKADDR_ARG address, socklen_t *length, int flags) {
  enum { LEAKED_BYTES = 16 * 1024 };
  find_real_functions();
  int connection = real_accept4(listener, address, length, flags);
  if (connection >= 0 && getenv("FAULT_LEAK")) {
    open("/dev/null", O_RDONLY | O_CLOEXEC);
    mmap(NULL, LEAKED_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
  }
  return connection;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  find_real_functions();
  int result = real_clock_gettime(clock, now);
  if (result == 0 && faults && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
    int64_t nanoseconds = now->tv_nsec + faults->clock_offset_ns % 1000000000;
    now->tv_sec += faults->clock_offset_ns / 1000000000;
    if (nanoseconds >= 1000000000) now->tv_sec++, nanoseconds -= 1000000000;
    if (nanoseconds < 0) now->tv_sec--, nanoseconds += 1000000000;
    now->tv_nsec = nanoseconds;
  }
  return result;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
  (void)zone;
  struct timespec precise;
  int result = clock_gettime(CLOCK_REALTIME, &precise);
  if (result == 0) *now = (struct timeval){precise.tv_sec, precise.tv_nsec / 1000};
  return result;
}

time_t time(time_t *now) {
  struct timespec precise;
  clock_gettime(CLOCK_REALTIME, &precise);
  if (now) *now = precise.tv_sec;
  return precise.tv_sec;
}

static int folder_of(int file) {
  char link[32], path[512] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof path - 1) < 0) return OTHER;
  return strstr(path, "/data/log") ? LOG : strstr(path, "/data/store") ? STORE : strstr(path, "/data/staging") ? STAGING : OTHER;
}

// Returns whether to execute a sync. Sleeps in steps, so that the sync continues as soon as the fault ends.
static int admit_sync(int file) {
  find_real_functions();
  if (!faults) return 1;
  for (int64_t slept = 0; slept < faults->sync_delay_us; slept += 10000) usleep(10000);
  int64_t trap = faults->trap_folders;
  int folder = trap || faults->skipped_folders ? folder_of(file) : OTHER;
  if (folder & trap) {
    __sync_bool_compare_and_swap(&faults->trap_folders, trap, ~LOG);
    if (__sync_sub_and_fetch(&faults->trap_countdown, 1) < 0)
      while (faults->trap_folders) usleep(10000);
  }
  return !(folder & faults->skipped_folders);
}

int fdatasync(int file) { return admit_sync(file) ? real_fdatasync(file) : 0; }

int fsync(int file) { return admit_sync(file) ? real_fsync(file) : 0; }

// Intercept dlsym too: .NET looks up functions directly in libc and would otherwise bypass this library.
void *dlsym(void *restrict library, const char *restrict name) {
  find_real_functions();
  if (library != RTLD_NEXT && strcmp(name, "fdatasync") == 0) return fdatasync;
  if (library != RTLD_NEXT && strcmp(name, "fsync") == 0) return fsync;
  if (library != RTLD_NEXT && strcmp(name, "clock_gettime") == 0) return clock_gettime;
  return real_dlsym(library, name);
}
