"""Reads the current snapshot of an Iceberg table that Weir wrote, without libraries from PyPI.

It supports only what the archives need: uncompressed manifests, and one page of PLAIN integers or strings per column.
"""

import ctypes
import io
import json
import re

STORED_PREFIX = "file:///proc/self/cwd/"
INTEGER_BYTES = {1: 4, 2: 8}  # by Parquet's physical type
THRIFT_BYTE, THRIFT_BINARY, THRIFT_LIST, THRIFT_STRUCT = 3, 8, 9, 12


def varint(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + (varint(stream) << 7)


def thrift(stream, kind=THRIFT_STRUCT):
    """A value in Thrift's compact protocol. A struct is a dict by field ID, and integers must not be negative."""
    if kind == THRIFT_STRUCT:
        fields, field = {}, 0
        while header := stream.read(1)[0]:
            field = field + (header >> 4) if header >> 4 else varint(stream) >> 1
            fields[field] = thrift(stream, header & 15)
        return fields
    if kind == THRIFT_LIST:
        count, element = divmod(stream.read(1)[0], 16)
        return [thrift(stream, element) for _ in range(varint(stream) if count == 15 else count)]
    if kind in (THRIFT_BYTE, THRIFT_BINARY):
        return stream.read(1 if kind == THRIFT_BYTE else varint(stream))
    return kind == 1 if kind < THRIFT_BYTE else varint(stream) >> 1


def decompress(data, size):
    output = ctypes.create_string_buffer(size)
    written = ctypes.CDLL("libzstd.so.1").ZSTD_decompress(output, ctypes.c_size_t(size), data, ctypes.c_size_t(len(data)))
    assert written == size
    return output.raw


def integer(stream, size):
    return int.from_bytes(stream.read(size), "little", signed=True)


def column_values(data, metadata):
    kind, count, offset = metadata[1], metadata[5], metadata[9]
    stream = io.BytesIO(data[offset:])
    header = thrift(stream)
    page = io.BytesIO(decompress(stream.read(header[3]), header[2]))
    levels = io.BytesIO(page.read(integer(page, 4)))
    is_bit_packed, bits = varint(levels) & 1, int.from_bytes(levels.read(), "little")
    for row in range(count):
        if not bits >> (row if is_bit_packed else 0) & 1:
            yield None
        else:
            yield integer(page, INTEGER_BYTES[kind]) if kind in INTEGER_BYTES else page.read(integer(page, 4)).decode()


def parquet_rows(data):
    footer = thrift(io.BytesIO(data[-8 - int.from_bytes(data[-8:-4], "little") :]))
    for row_group in footer[4]:
        yield from zip(*(column_values(data, chunk[3]) for chunk in row_group[1]), strict=True)


def lake_rows(work, name):
    """The rows (id, n) of a table. A log of changes is reduced to its current rows."""

    def referenced(data, suffix):
        return [(work / path).read_bytes() for path in re.findall(rf"{STORED_PREFIX}([\w/-]+\.{suffix})", data.decode("latin1"))]

    folder = work / "lake" / name / "metadata"
    table = json.loads((folder / f"v{int((folder / 'version-hint.text').read_text())}.metadata.json").read_text())
    (snapshot,) = (one for one in table["snapshots"] if one["snapshot-id"] == table["current-snapshot-id"])
    manifests = referenced((work / snapshot["manifest-list"].removeprefix(STORED_PREFIX)).read_bytes(), "avro")
    rows = [row for manifest in manifests for data in referenced(manifest, "parquet") for row in parquet_rows(data)]
    if all(len(row) == 2 for row in rows):
        return rows
    rows.sort(key=lambda row: row[-1])
    assert [row[-1] for row in rows] == list(range(1, len(rows) + 1)), f"_seq has gaps or duplicates: {rows}"
    latest = {id_: (n, operation) for id_, n, operation, _ in rows}
    return [(id_, n) for id_, (n, operation) in latest.items() if operation != "delete"]
