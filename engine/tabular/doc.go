// Package tabular reads files and streams as batches of rows, and writes Arrow records to them. It handles CSV, JSON, NDJSON,
// Parquet and Arrow (stream and file), plain or as .gz or .zst, and it reads workbooks. The client's loader and the server's
// bulk ingest both use it. It knows types and limits (storage/schema, storage/change), but not bases, stored rows or statements.
//
// # Steps of a read
//
//  1. [Open] detects the format and, for CSV, the delimiter and header. A [Dialect] holds the user's overrides.
//  2. A [Reader] decodes batches of up to [BatchRows] source rows. A [Chain] reads several files as one table.
//  3. A [Survey] collects [Evidence] from the cells, and infers each column's type and [Form]: a [Finding].
//  4. [Convert] turns a column into the typed values of a change.
//
// # Invariants
//
//   - Input is never trusted. Package guard validates Arrow and Parquet metadata.
//   - A malformed row is a [RowError], and reading continues if the next row can be found.
//   - A batch's hash depends only on its decoded content, so a resumed load can tell whether the file has changed.
//   - An ambiguity that nothing resolves, such as the date 01/02/2026, is a [Doubt] for the user to answer.
package tabular
