"""Opens a node's store with RocksDB itself, so that the node's own code can hide nothing."""

import contextlib
import ctypes
import ctypes.util
import functools
import shutil
from ctypes import POINTER, byref, c_char_p, c_size_t, c_ubyte, c_void_p

OPTIONS = b";".join([
    # The node reads only tables in its own format.
    b"compression=kNoCompression;block_based_table_factory={checksum=kCRC32c;format_version=5}",
    # The node sets this too. Without it, RocksDB 7.8 aborts a read-only opening if the manifest lists a closed log.
    b"track_and_verify_wals_in_manifest=true",
])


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


def set_format(node, number):
    """Gives the empty store of a stopped node the format of an earlier release."""
    with opened(bytes(node.data / "queue"), is_writable=True) as (database, families):
        value = str(number).encode()
        checked("put_cf", database, call("writeoptions_create"), families["state"], b"format", c_size_t(6), value, c_size_t(len(value)))


def read(path):
    def octets(name, cursor):
        size = c_size_t()
        start = call(name, cursor, byref(size))
        return ctypes.string_at(start, size.value)

    with opened(path) as (database, families):
        for name, family in families.items():
            cursor = call("create_iterator_cf", database, call("readoptions_create"), family)
            call("iter_seek_to_first", cursor)
            while call("iter_valid", cursor, returns=c_ubyte):
                yield name, octets("iter_key", cursor), octets("iter_value", cursor)
                call("iter_next", cursor)
            checked("iter_get_error", cursor)
            call("iter_destroy", cursor)


@functools.cache
def library():
    return ctypes.CDLL(ctypes.util.find_library("rocksdb"))


def call(name, *arguments, returns=Handle):
    function = library()[f"rocksdb_{name}"]
    function.restype = returns
    return function(*arguments)


def checked(name, *arguments, returns=Handle):
    error = c_char_p()
    result = call(name, *arguments, byref(error), returns=returns)
    assert not error.value, error.value
    return result


@contextlib.contextmanager
def opened(path, is_writable=False):
    options, count = call("options_create"), c_size_t()
    checked("get_options_from_string", options, OPTIONS, options)
    names = checked("list_column_families", options, path, byref(count), returns=POINTER(c_char_p))
    families, each_options = (Handle * count.value)(), (Handle * count.value)(*[options] * count.value)
    arguments = options, path, count.value, names, each_options, families
    database = checked("open_column_families", *arguments) if is_writable else checked("open_for_read_only_column_families", *arguments, 0)
    yield database, {names[index].decode(): family for index, family in enumerate(families)}
    for family in families:
        call("column_family_handle_destroy", family)
    call("close", database)
