"""Reads a node's store with RocksDB itself, so that the node's own code can hide nothing."""

import ctypes
import ctypes.util
import shutil
from ctypes import POINTER, byref, c_char_p, c_size_t, c_ubyte, c_void_p


class Handle(c_void_p):
    """ctypes would turn a plain c_void_p into an int, and pass that on with 32 bits."""


def records(node):
    """Family, key and value of each record, from a backup of the running node."""
    folder = node.folder / "dump"
    node.must("store", "backup", folder)
    [current] = folder.rglob("CURRENT")
    found = list(read(bytes(current.parent)))
    shutil.rmtree(folder)
    return found


def read(path):
    library = ctypes.CDLL(ctypes.util.find_library("rocksdb"))
    error, count = c_char_p(), c_size_t()

    def call(name, *arguments, returns=Handle):
        function = library[f"rocksdb_{name}"]
        function.restype = returns
        result = function(*arguments)
        assert not error.value, error.value
        return result

    def octets(name, cursor):
        size = c_size_t()
        start = call(name, cursor, byref(size))
        return ctypes.string_at(start, size.value)

    options = call("options_create")
    names = call("list_column_families", options, path, byref(count), byref(error), returns=POINTER(c_char_p))
    families, each_options = (Handle * count.value)(), (Handle * count.value)(*[options] * count.value)
    database = call("open_for_read_only_column_families", options, path, count.value, names, each_options, families, 0, byref(error))
    for index, family in enumerate(families):
        cursor = call("create_iterator_cf", database, call("readoptions_create"), family)
        call("iter_seek_to_first", cursor)
        while call("iter_valid", cursor, returns=c_ubyte):
            yield names[index].decode(), octets("iter_key", cursor), octets("iter_value", cursor)
            call("iter_next", cursor)
        call("iter_get_error", cursor, byref(error))
        call("iter_destroy", cursor)
        call("column_family_handle_destroy", family)
    call("close", database)
