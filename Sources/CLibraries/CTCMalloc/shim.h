// A program that links this library gets its malloc.
// These lines stand for gperftools/malloc_extension_c.h. Debian's package with that file conflicts with libc++-dev.
#include <stddef.h>

int MallocExtension_GetNumericProperty(const char *property, size_t *value);
int MallocExtension_SetNumericProperty(const char *property, size_t value);
void MallocExtension_ReleaseToSystem(size_t octets);
