package load

import (
	"bytes"
	"context"
	"encoding/gob"
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// The programs of data formats 7 and 8 recorded a load of events under another key, with a trace and with other hashes of its
// blocks. This file lets such a load go on by position, because it may be one of those that a comparison cannot finish.

// findTraced returns such a load of this statement that was cut off, or nil.
func (l *loader) findTraced(ctx context.Context) (*client.Load, error) {
	sources := fmt.Sprintf("%q %q", l.sources("contact"), l.sources("time"))
	list := []ast.Assign{{Name: ast.Name{Parts: []ast.Ident{l.Stmt.Target}}, X: &ast.Literal{Kind: ast.LitText, Text: sources}}}
	was, err := l.Client.PeekLoad(ctx, l.Base, l.key(false, list, nil)+"-file", nil)
	if err != nil || !isCutOff(was) {
		return nil, err
	}
	var trace struct{ Statement uint64 }
	if gob.NewDecoder(bytes.NewReader(was.Trace)).Decode(&trace) != nil || trace.Statement != xxh3.HashString(l.statementKey()) {
		return nil, nil
	}
	return was, nil
}

// sources returns the columns that a name is taken from, in small letters and sorted; without any, what the list says of it.
func (l *loader) sources(name string) []string {
	said := assigned(name, l.Stmt)
	if len(said) == 0 {
		return []string{name}
	}
	columns := columnsIn(said)
	if len(columns) == 0 {
		return []string{print.Expr(said[0].X)}
	}
	for i := range columns {
		columns[i] = strings.ToLower(columns[i])
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// tracedHash returns the hash of a block as those programs announced it: of its rows that fit, at their places; 0 if none does.
func tracedHash(b *tabular.Batch, rejected []tabular.RowError) uint64 {
	if len(rejected) == b.Source {
		return 0
	}
	hashes := rowhash.Rows(nil, b)
	var sum uint64
	for i, hash := range hashes {
		sum += rowhash.Pair(uint64(b.First)+uint64(i), hash)
	}
	for _, bad := range rejected {
		sum -= rowhash.Pair(uint64(bad.Row), hashes[bad.Row-b.First])
	}
	return sum | 1
}
