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
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// Releases with data formats 7 and 8 recorded event loads under a different key, with a trace and different block hashes. Such a load
// cannot resume. Beginning it again could store rows twice, because a comparison does not find all of them again.

// refuseTraced fails if the statement has such a load that was interrupted, and whose checkpoint still holds.
func (l *loader) refuseTraced(ctx context.Context) (err error) {
	l.cutOff, err = l.findTraced(ctx)
	if err != nil || l.cutOff == nil {
		return err
	}
	l.restarts, err = l.isCheckpointStale(ctx)
	if err != nil || l.restarts {
		return err
	}
	return diag.New(diag.Conflict, diag.Span{}, "this COPY was interrupted under data format 7 or 8, and cannot resume: some rows from row %d on may be stored; nothing was changed", l.cutOff.Rows+1).
		WithHint("load only the missing rows, or delete what it has stored and run it with AGAIN")
}

// forgetTraced ends that refusal: a run with AGAIN has settled the matter.
func (l *loader) forgetTraced(ctx context.Context) error {
	if !l.Stmt.Again || !l.hasEvents {
		return nil
	}
	was, err := l.findTraced(ctx)
	if err != nil || was == nil {
		return err
	}
	return l.resetRecord(ctx, was)
}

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
