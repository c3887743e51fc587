"""Writes history into the store of a stopped node, with RocksDB and the node's own options."""

import ctypes
from collections.abc import Iterable
from typing import Any


def fill(folder: str, groups: Iterable[Iterable[tuple[bytes, bytes]]]) -> None:
    """Each group of keys and values ends a table. For their form, see Key.swift and decision 3."""
    library, pointer, size = ctypes.CDLL("librocksdb.so"), ctypes.c_void_p, ctypes.c_size_t
    error = ctypes.c_char_p()
    failure, path = ctypes.byref(error), folder.encode()

    def call(name: str, *values: Any) -> ctypes.c_void_p:
        function = getattr(library, "rocksdb_" + name)
        function.restype = pointer
        result = pointer(function(*values))
        if error.value:
            raise SystemExit(f"{name}: {error.value.decode()}")
        return result

    common, families, names, settings = pointer(), size(), ctypes.POINTER(ctypes.c_char_p)(), ctypes.POINTER(pointer)()
    call("load_latest_options", path, call("create_default_env"), False, call("cache_create_lru", size(1 << 20)),
         *map(ctypes.byref, (common, families, names, settings)), failure)
    place, filtering = names[:families.value].index(b"ledger"), call("options_create")
    # The stored options lack the filter: see DatabaseSettings.swift.
    call("get_options_from_string", pointer(settings[place]), b"block_based_table_factory={filter_policy=bloomfilter:16:false}", filtering, failure)
    settings[place] = filtering
    handles = (pointer * families.value)()
    store = call("open_column_families", common, path, families.value, names, settings, handles, failure)
    ledger = pointer(handles[place])
    writing, batch, put = call("writeoptions_create"), call("writebatch_create"), library.rocksdb_writebatch_put_cf
    put.argtypes = [pointer, pointer, ctypes.c_char_p, size, ctypes.c_char_p, size]
    call("writeoptions_disable_WAL", writing, 1)
    for group in groups:
        for number, (key, value) in enumerate(group, 1):
            put(batch, ledger, key, len(key), value, len(value))
            if number % 200 == 0:
                call("write", store, writing, batch, failure)
                call("writebatch_clear", batch)
        call("write", store, writing, batch, failure)
        call("writebatch_clear", batch)
        call("flush_cf", store, call("flushoptions_create"), ledger, failure)
    for handle in handles:
        call("column_family_handle_destroy", pointer(handle))
    call("close", store)
