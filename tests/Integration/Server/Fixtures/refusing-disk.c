// SPDX-License-Identifier: Apache-2.0

// A preloaded file system without hard links, which also refuses the writes that RefusingDisk.cs describes in a file.
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

// Returns the error for a write, or 0.
static int find_refusal(int descriptor, size_t bytes)
{
    FILE *rule = fopen(getenv("REFUSAL_RULE"), "re");
    if (!rule)
        return 0;
    char name[64], entry[64], path[PATH_MAX] = "";
    long limit;
    int error, seconds, fields = fscanf(rule, "%63s %ld %d %d", name, &limit, &error, &seconds);
    fclose(rule);
    snprintf(entry, sizeof entry, "/proc/self/fd/%d", descriptor);
    if (fields != 4 || readlink(entry, path, sizeof path - 1) < 0 || !strstr(path, name))
        return 0;
    if (lseek(descriptor, 0, SEEK_CUR) + (long)bytes <= limit)
        return 0;
    sleep(seconds);
    return error;
}

ssize_t write(int descriptor, const void *data, size_t bytes)
{
    int error = find_refusal(descriptor, bytes);
    if (!error)
        return syscall(SYS_write, descriptor, data, bytes);
    errno = error;
    return -1;
}

ssize_t pwrite64(int descriptor, const void *data, size_t bytes, off64_t offset)
{
    int error = find_refusal(descriptor, bytes);
    if (!error)
        return syscall(SYS_pwrite64, descriptor, data, bytes, offset);
    errno = error;
    return -1;
}

int link(const char *existing, const char *path)
{
    errno = EPERM;
    return -1;
}
