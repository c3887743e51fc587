"""Writes the parts of a model file, as ModelFile.swift reads them."""

import struct
from collections.abc import Sequence

import numpy as np
from neutral import fnv


def lay_out(keys: np.ndarray, steps: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """The buckets of WeightTable, and the weight that they give for each key. A full bucket keeps its four strongest."""
    order = np.lexsort((-np.abs(steps), keys >> 8))
    order = order[np.sort(np.unique(keys[order], return_index=True)[1])]
    keys, steps = keys[order], steps[order]
    slots = np.arange(len(keys)) - np.searchsorted(keys >> 8, keys >> 8)
    keys, steps, slots = (each[(slots < 4) & (steps != 0)] for each in (keys, steps, slots))
    table, by_key = np.zeros((1 << 16, 8), np.int8), np.zeros(1 << 24, np.int8)
    table[keys >> 8, slots], table[keys >> 8, slots + 4] = keys.astype(np.int8), steps
    by_key[keys] = steps
    return table, by_key


def fractions(*values: float) -> bytes:
    return struct.pack(f"<{len(values)}i", *(round(value * 1e6) for value in values))


def curve_octets(inputs: Sequence[float], outputs: Sequence[float]) -> bytes:
    return struct.pack("<I", len(inputs)) + fractions(*inputs, *outputs)


def file_octets(signature: bytes, version: int, content: bytes) -> bytes:
    return signature + struct.pack("<II", version, fnv(content)) + content
