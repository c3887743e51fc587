// With LD_PRELOAD, keeps what Hyperscan compiles in the folder $SCENARIO_PATTERNS.
// Each node compiles the same shipped rules, which is the largest part of its start.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <hs/hs.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REAL(name) ((typeof(name) *)dlsym(RTLD_NEXT, #name))

// FNV-1a
static void add(uint64_t *hash, const void *octets, size_t count) {
    for (size_t index = 0; index < count; index++) *hash = (*hash ^ ((const uint8_t *)octets)[index]) * 0x100000001B3;
}

// Hyperscan checks the length and a checksum, so it refuses a file that another node is still writing.
static int load(const char *path, hs_database_t **database) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    off_t size = lseek(file, 0, SEEK_END);
    char *octets = malloc(size);
    int is_loaded = pread(file, octets, size, 0) == size && REAL(hs_deserialize_database)(octets, size, database) == HS_SUCCESS;
    free(octets);
    close(file);
    return is_loaded;
}

static void store(const char *path, const hs_database_t *database) {
    char *octets;
    size_t size;
    if (REAL(hs_serialize_database)(database, &octets, &size) != HS_SUCCESS) return;
    FILE *file = fopen(path, "wxe");
    if (file) {
        fwrite(octets, 1, size, file);
        fclose(file);
    }
    free(octets);
}

hs_error_t hs_compile_multi(const char *const *expressions, const unsigned *flags, const unsigned *ids, unsigned count, unsigned mode,
                            const hs_platform_info_t *platform, hs_database_t **database, hs_compile_error_t **error) {
    const char *folder = getenv("SCENARIO_PATTERNS");
    if (!folder || !flags || !ids) return REAL(hs_compile_multi)(expressions, flags, ids, count, mode, platform, database, error);

    uint64_t hash = 0xCBF29CE484222325;
    for (unsigned index = 0; index < count; index++) add(&hash, expressions[index], strlen(expressions[index]) + 1);
    add(&hash, flags, count * sizeof *flags);
    add(&hash, ids, count * sizeof *ids);
    add(&hash, &mode, sizeof mode);
    if (platform) {
        add(&hash, &platform->tune, sizeof platform->tune);
        add(&hash, &platform->cpu_features, sizeof platform->cpu_features);
    }
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%016" PRIx64, folder, hash);

    *error = NULL;
    if (load(path, database)) return HS_SUCCESS;
    hs_error_t status = REAL(hs_compile_multi)(expressions, flags, ids, count, mode, platform, database, error);
    if (status == HS_SUCCESS) store(path, *database);
    return status;
}
