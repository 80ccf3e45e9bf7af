// Package rowtext formats the rows of Arrow records as text, such as CSV, JSON, Markdown tables and CSV for spreadsheets. It
// knows the Arrow types of query results, but not streams, files or HTTP (engine/tabular, cluster/httpd).
//
// It is built for exports of tens of millions of rows. An [Encoder] formats a block of rows column by column, straight from the
// Arrow buffers and without an interface call per cell, and then interleaves the cells into rows. It is stateless, so many
// goroutines can encode pieces of one result at once.
package rowtext
