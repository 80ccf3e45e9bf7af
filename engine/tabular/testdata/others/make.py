"""Writes the files of this folder: every type that pyarrow, Polars and DuckDB write, in three or four rows.

    python3 -m venv v; v/bin/pip install pyarrow polars duckdb fastparquet; v/bin/python make.py .

The files here came from pyarrow 26, Polars 2.2, DuckDB 2.0 and fastparquet 2026.11. TestOtherTools reads them and
compares with cells.txt, which a person checks against this script when a line of it changes.
"""
import datetime as dt
import decimal
import sys
import uuid

import duckdb
import fastparquet
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

folder = sys.argv[1]
D = decimal.Decimal
day = dt.datetime(2026, 1, 2, 3, 4, 5, 123000)
ids = [uuid.UUID(int=5).bytes, uuid.UUID("12345678-9abc-def0-1234-56789abcdef0").bytes, None]

both = {
    "id": pa.array(["a", "b", "c"]),
    "view": pa.array(["short", None, "a text longer than twelve bytes"], pa.string_view()),
    "half": pa.array(np.array([2.5, 6e-08, -1], dtype=np.float16)),
    "wide": pa.array([D("1.25"), None, D("-3.00")], pa.decimal256(40, 2)),
    "uuid": pa.ExtensionArray.from_storage(pa.uuid(), pa.array(ids, pa.binary(16))),
    "clock": pa.array([dt.time(9, 30), None, dt.time(23, 59, 59, 500000)], pa.time32("ms")),
    "clock us": pa.array([dt.time(9, 30), None, dt.time(23, 59, 59, 500001)], pa.time64("us")),
    "ints": pa.array([[1, 2, None], None, []], pa.list_(pa.int64())),
    "floats": pa.array([[0.1, 2], None, []], pa.list_(pa.float32())),
    "decimals": pa.array([[D("1.50")], None, []], pa.list_(pa.decimal128(10, 2))),
    "times": pa.array([[day], None, []], pa.list_(pa.timestamp("us"))),
    "pairs": pa.array([[1, 2], None, [3, 4]], pa.list_(pa.int32(), 2)),
    "texts": pa.array([["a", "b"], None, ["c"]], pa.large_list(pa.large_string())),
    "map": pa.array([[("k", 1)], None, []], pa.map_(pa.string(), pa.int64())),
    "structs": pa.array([[{"a": 1}], None, []]),
    "lists": pa.array([[[1]], None, []]),
    "struct": pa.array([{"a": 1, "b": "x"}, None, {"a": None, "b": "y"}]),
    "nothing": pa.nulls(3),
    "code": pa.array(["p", None, "q"]).dictionary_encode(),
    "far": pa.array([dt.datetime(9999, 12, 31), dt.datetime(1600, 1, 1), dt.datetime(2300, 1, 1)], pa.timestamp("us")),
    "zoned": pa.array([day, None, dt.datetime(1960, 1, 1)], pa.timestamp("ns", "Europe/Warsaw")),
    "bytes": pa.array([b"ab", None, b"cd"], pa.binary(2)),
    "bool": pa.array([True, None, False]),
    "byte": pa.array([1, None, 255], pa.uint8()),
}
arrow_only = {
    "bytes view": pa.array([b"x", None, b"abcdefghijklmnopqrstuvwxyz"], pa.binary_view()),
    "list view": pa.array([["a", "b"], None, ["c"]], pa.list_view(pa.string())),
    "runs": pa.RunEndEncodedArray.from_arrays(pa.array([2, 3], pa.int32()), pa.array(["x", None])),
    "duration": pa.array([dt.timedelta(days=1), None, dt.timedelta(seconds=1)]),
    "interval": pa.array([pa.MonthDayNano([1, 2, 3]), None, None]),
}

table = pa.table(both)
for name, how in {
    "pyarrow": {},
    "pyarrow-int96": {"version": "1.0", "use_compliant_nested_type": False, "use_deprecated_int96_timestamps": True},
    "pyarrow-v2": {"data_page_version": "2.0", "use_dictionary": False, "store_decimal_as_integer": True},
}.items():
    pq.write_table(table, f"{folder}/{name}.parquet", **how)

table = pa.table({**both, **arrow_only})
with pa.ipc.new_file(f"{folder}/pyarrow.arrow", table.schema) as w:
    w.write_table(table)

# Row groups without rows, as a job writes them on a day on which there is nothing.
table = pa.table({"id": ["a", "b"], "n": [1, None]})
pq.write_table(table.slice(0, 0), f"{folder}/pyarrow-empty.parquet")
with pq.ParquetWriter(f"{folder}/pyarrow-gaps.parquet", table.schema) as w:
    for part in table, table.slice(0, 0), table:
        w.write_table(part)

# Compressions and encodings that each tool chooses.
numbers = pa.table({
    "id": [f"id {i % 7}" for i in range(300)],
    "float": pa.array([i / 8 for i in range(300)], pa.float32()),
    "double": [None if i % 5 == 0 else i / 8 for i in range(300)],
    "int": pa.array(range(300), pa.int32()),
    "code": pa.array([b"%04d" % i for i in range(300)], pa.binary(4)),
    "flag": [i % 3 == 0 for i in range(300)],
})
split = {name: "BYTE_STREAM_SPLIT" for name in ("float", "double", "int", "code")}
delta = {"id": "DELTA_BYTE_ARRAY", "int": "DELTA_BINARY_PACKED", "flag": "RLE"}
pq.write_table(numbers, f"{folder}/pyarrow-lz4.parquet", compression="lz4", use_dictionary=False, column_encoding=split)
pq.write_table(numbers, f"{folder}/pyarrow-delta.parquet", compression="snappy", use_dictionary=False, column_encoding=delta, data_page_version="2.0")
nulls = pa.table({"id": ["a", "b"], "n": pa.array([None, None], pa.int64()), "t": pa.array([None, None], pa.string())})
pq.write_table(nulls, f"{folder}/pyarrow-nulls.parquet", data_page_version="2.0", use_dictionary=False)

duckdb.sql(f"""
    COPY (SELECT ('00000000-0000-0000-0000-00000000000' || i)::UUID AS id, i / 8 AS double, i::FLOAT AS float,
          INTERVAL (i) DAY AS interval, TIME '09:30' AS clock, MAP {{'a': i}} AS map, [i, 2] AS ints, 1.5::DECIMAL(9, 2) AS decimal,
          {{'a': i, 'b': ['x']}} AS struct, TIMESTAMPTZ '2026-01-01 00:00:00+00' AS instant, DATE '2026-01-02' AS day,
          'a'::ENUM ('a', 'b') AS code FROM range(3) t(i))
    TO '{folder}/duckdb.parquet' (PARQUET_VERSION V2, COMPRESSION lz4_raw)""")

frame = pl.DataFrame({
    "id": ["a", "b", "a text longer than twelve bytes"], "n": [1, None, 3], "list": [["x"], None, []],
    "code": pl.Series(["p", None, "q"], dtype=pl.Categorical), "day": [dt.date(2026, 1, 2), None, None],
    "instant": [day, None, None], "price": [D("1.50"), None, D("2.25")], "clock": [dt.time(9, 30), None, None],
})
frame.write_parquet(f"{folder}/polars.parquet")
frame.write_ipc(f"{folder}/polars.arrow")
frame.select("id", "n").write_ipc(f"{folder}/polars-lz4.arrow", compression="lz4")
frame.write_ipc_stream(f"{folder}/polars.arrows")
fastparquet.write(f"{folder}/fastparquet.parquet", pd.DataFrame({
    "id": ["a", "b", None], "n": [1, 2, 3], "x": [0.5, None, 2], "day": pd.to_datetime(["2026-01-02", None, "2300-01-01"]),
    "code": pd.Categorical(["p", "q", None]), "flag": [True, False, True],
}), compression="GZIP")

short = pa.table({
    "id": ["a", "b"], "small": pa.array([D("1.25"), None], pa.decimal32(7, 2)), "large": pa.array([D("-1.5"), None], pa.decimal64(15, 1)),
    "whole": pa.array([D("7"), None], pa.decimal32(5, 0)), "list": pa.array([[D("0.5")], None], pa.list_(pa.decimal64(15, 1))),
})
with pa.ipc.new_file(f"{folder}/pyarrow-decimals.arrow", short.schema) as w:
    w.write_table(short)
with pa.ipc.new_stream(f"{folder}/pyarrow-decimals.arrows", short.schema) as w:
    w.write_table(short)
