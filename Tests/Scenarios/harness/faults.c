// With LD_PRELOAD, gives a process a wrong clock, a slow disk, no new threads, and work that outlasts `exit`.
// The file $SCENARIO_FAULTS holds a `struct faults`. A scenario changes it while the process runs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct faults {
    int64_t seconds_ahead, sync_milliseconds, refuses_threads, works_at_exit;
};

static const struct faults none;
static const volatile struct faults *faults = &none;

#define REAL(name) ({ static typeof(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("SCENARIO_FAULTS");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    void *mapped = mmap(NULL, sizeof none, PROT_READ, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) faults = mapped;
    close(file);
}

// This runs after the handlers of `exit`, as a thread can that nobody waits for.
__attribute__((destructor)) static void end(void) {
    if (!faults->works_at_exit) return;
    void *(*fetch)(void *, const char *, const char *) = dlsym(RTLD_DEFAULT, "EVP_MD_fetch");
    if (fetch && !fetch(NULL, "SHA256", NULL)) abort();
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = REAL(clock_gettime)(clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += faults->seconds_ahead;
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    int result = REAL(gettimeofday)(now, zone);
    if (result == 0) now->tv_sec += faults->seconds_ahead;
    return result;
}

time_t time(time_t *out) {
    time_t now = REAL(time)(NULL) + faults->seconds_ahead;
    if (out) *out = now;
    return now;
}

// The kernel waits by the true clock. A small deadline counts from the boot.
static struct timespec by_true_clock(struct timespec deadline) {
    if (deadline.tv_sec > 500000000) deadline.tv_sec -= faults->seconds_ahead;
    return deadline;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *until) {
    struct timespec deadline = by_true_clock(*until);
    return REAL(pthread_cond_timedwait)(condition, mutex, &deadline);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *until) {
    struct timespec deadline = by_true_clock(*until);
    return REAL(sem_timedwait)(semaphore, &deadline);
}

// Swift's own pool passes attributes, and still gets its threads.
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
    return faults->refuses_threads && !attributes ? EAGAIN : REAL(pthread_create)(thread, attributes, run, argument);
}

// In steps, so that a sync ends as soon as the disk is fast again.
static void wait_for_disk(void) {
    for (int64_t waited = 0; waited < faults->sync_milliseconds; waited += 20)
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
}

int fdatasync(int file) {
    wait_for_disk();
    return REAL(fdatasync)(file);
}

int fsync(int file) {
    wait_for_disk();
    return REAL(fsync)(file);
}
