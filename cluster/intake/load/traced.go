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

// Releases with data formats 7 and 8 recorded event loads under a different key, with a trace and different block hashes. This
// file resumes such a load by position, because a comparison may be unable to finish it.

// findTraced returns this statement's interrupted load in the old format, or nil.
func (l *loader) findTraced(ctx context.Context) (*client.Load, error) {
	sources := fmt.Sprintf("%q %q", l.sources("contact"), l.sources("time"))
	list := []ast.Assign{{Name: ast.Name{Parts: []ast.Ident{l.Stmt.Target}}, X: &ast.Literal{Kind: ast.LitText, Text: sources}}}
	was, err := l.Client.PeekLoad(ctx, l.Base, l.key(false, list, nil)+"-file", nil)
	if err != nil || !isCutOff(was) {
		return nil, err
	}
	var trace struct{ Statement uint64 }
	if gob.NewDecoder(bytes.NewReader(was.Trace)).Decode(&trace) != nil || trace.Statement != xxh3.HashString(l.keyByName()) {
		return nil, nil
	}
	return was, nil
}

// sources returns a field's source columns, in lower case and sorted. If it reads none, sources returns its expression.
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

// tracedHash returns the old format's block hash, which covers the valid rows and their positions. It is 0 if there are none.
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
