// Package tables owns the rows of look-ups and lists: a persistent map from a text to a row of cells, of which
// every state is immutable and shares what it has in common with the one before, the bytes of changes and images,
// and the views that statements read. It does not know names or columns beyond their types, does not decide when
// rows change (package catalog) and reads no clock.
//
// A state is columns (package lookup) under an overlay of changed rows (trie.go), which is merged into them now and then (settle.go).
package tables
