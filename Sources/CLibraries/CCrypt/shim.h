#include <crypt.h>

// Swift cannot import the large arrays of this struct.
static inline int chappe_crypt_data_size(void) { return (int)sizeof(struct crypt_data); }
