// SPDX-License-Identifier: Apache-2.0

// Runs a command, and delays each of its syncs. Go programs bypass libc, so a preloaded library could not delay those of etcd.
// Instead, the kernel stops the calling thread, and asks a child process when it may continue.
//   slow-syncs MICROSECONDS COMMAND [ARGUMENT ...]
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

// Each thread holds one sync, so that concurrent syncs do not wait for each other.
enum { THREADS = 8 };

static int listener;
static useconds_t delay;

static int listen_for_syncs(void) {
  struct sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 1, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {.len = sizeof steps / sizeof *steps, .filter = steps};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;

  // Without the second flag, the signals of Go's scheduler would restart a held sync, and with it the delay.
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
}

static void *hold_syncs(void *unused) {
  (void)unused;
  for (;;) {
    struct seccomp_notif call = {0};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) {
      if (errno == EINTR || errno == ENOENT) continue; // a signal has withdrawn the call
      err(1, "cannot receive a sync");
    }
    usleep(delay);
    struct seccomp_notif_resp permission = {.id = call.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &permission); // fails only if the caller was killed
  }
}

static void supervise(pid_t command) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != command) exit(0);
  prctl(PR_SET_TIMERSLACK, 1);
  for (int count = 1; count < THREADS; count++) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, hold_syncs, NULL) != 0) errx(1, "cannot start a thread");
  }
  hold_syncs(NULL);
}

int main(int count, char **words) {
  if (count < 3) errx(2, "usage: slow-syncs MICROSECONDS COMMAND [ARGUMENT ...]");
  delay = strtoul(words[1], NULL, 10);
  listener = listen_for_syncs();
  if (listener < 0) err(1, "cannot intercept syncs, which needs Linux 5.19");

  // The command keeps this process ID, so that its caller can measure it and send it signals.
  pid_t command = getpid();
  pid_t child = fork();
  if (child < 0) err(1, "cannot start a process");
  if (child == 0) supervise(command);
  execvp(words[2], words + 2);
  err(1, "cannot run %s", words[2]);
}
