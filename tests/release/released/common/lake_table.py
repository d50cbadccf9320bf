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


def column_values(data, metadata, is_required):
    kind, count, offset = metadata[1], metadata[5], metadata[9]
    stream = io.BytesIO(data[offset:])
    header = thrift(stream)
    page = io.BytesIO(decompress(stream.read(header[3]), header[2]))
    is_bit_packed, bits = False, 1
    if not is_required:
        levels = io.BytesIO(page.read(integer(page, 4)))
        is_bit_packed, bits = varint(levels) & 1, int.from_bytes(levels.read(), "little")
    for row in range(count):
        if not bits >> (row if is_bit_packed else 0) & 1:
            yield None
        else:
            yield integer(page, INTEGER_BYTES[kind]) if kind in INTEGER_BYTES else page.read(integer(page, 4)).decode()


def parquet_rows(data):
    """Each row is a dict by column name."""
    footer = thrift(io.BytesIO(data[-8 - int.from_bytes(data[-8:-4], "little") :]))
    fields = footer[2][1:]
    for row_group in footer[4]:
        columns = (column_values(data, chunk[3], field[3] == 0) for field, chunk in zip(fields, row_group[1], strict=True))
        for values in zip(*columns, strict=True):
            yield {field[4].decode(): value for field, value in zip(fields, values, strict=True)}


def lake_rows(work, name):
    """The rows of a table, with the columns of their files. A log of changes by `id` is reduced to its current rows."""

    def content(url):
        return (work / url.removeprefix(STORED_PREFIX)).read_bytes()

    def referenced(url, suffix):
        return re.findall(rf"{STORED_PREFIX}[\w/-]+\.{suffix}", content(url).decode("latin1"))

    folder = work / "lake" / name / "metadata"
    table = json.loads((folder / f"v{int((folder / 'version-hint.text').read_text())}.metadata.json").read_text())
    (snapshot,) = (one for one in table["snapshots"] if one["snapshot-id"] == table["current-snapshot-id"])
    stored, deleted = [], set()
    for manifest in referenced(snapshot["manifest-list"], "avro"):
        found = [(url, i, row) for url in referenced(manifest, "parquet") for i, row in enumerate(parquet_rows(content(url)))]
        positions = {(row["file_path"], row["pos"]) for _, _, row in found if "file_path" in row}
        deleted |= positions
        if not positions:  # a manifest of position deletes can also name their data files
            stored += found
    rows = [row for url, i, row in stored if (url, i) not in deleted]
    if not any("_op" in row for row in rows):
        return [list(row.values()) for row in rows]
    rows.sort(key=lambda row: row["_seq"])
    assert [row["_seq"] for row in rows] == list(range(1, len(rows) + 1)), f"_seq has gaps or duplicates: {rows}"
    latest = {row["id"]: row for row in rows}
    return [list(row.values())[:-2] for row in latest.values() if row["_op"] != "delete"]
