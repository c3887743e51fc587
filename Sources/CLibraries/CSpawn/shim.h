#include <spawn.h>

// glibc 2.34 and later declare this only with _GNU_SOURCE, which Swift does not define.
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);
