// With LD_PRELOAD, sets the wall clock of a process one day back.
// libfaketime does not work here: it changes the environment at start, and Swift then finds no command line.
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec -= 86400;
    return result;
}
