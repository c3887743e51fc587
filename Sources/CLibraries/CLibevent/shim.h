// First: libevent defines _GNU_SOURCE, which would give fd_set other fields here than in the other C modules.
#include <features.h>

#include <event2/event.h>
#include <event2/event_struct.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

// Swift's Glibc module is built without _GNU_SOURCE, so it lacks accept4(2) and POLLRDHUP.
static inline int chappe_accept(int listening, struct sockaddr *peer, socklen_t *size) {
    return (int)syscall(SYS_accept4, listening, peer, size, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

static const short CHAPPE_POLLRDHUP = 0x2000;
