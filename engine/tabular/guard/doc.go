// Package guard validates untrusted Arrow and Parquet input for the library's decoders, which trust what they read.
//
//  1. [Frames], [ReadFooter] and [ReadPage] check the metadata (FlatBuffers, Thrift) before the library parses it.
//  2. [Memory] limits what the library allocates while it decodes.
//  3. [CheckRecord] checks a decoded record's buffers before any value is read.
//
// No length or offset is used before it is checked, so a false one must not make a decoder panic, loop or over-allocate. Package
// tabular checks the values themselves.
package guard
