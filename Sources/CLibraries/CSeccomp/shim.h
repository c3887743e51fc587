#include <errno.h>
#include <seccomp.h>

// Swift does not import macros with arguments.
static inline uint32_t seccomp_action_refuse(void) { return SCMP_ACT_ERRNO(EPERM); }
