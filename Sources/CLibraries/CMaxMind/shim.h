#include <maxminddb.h>
#include <sys/sendfile.h>

// <sys/mman.h> declares it only with _GNU_SOURCE.
int memfd_create(const char *name, unsigned int flags);
