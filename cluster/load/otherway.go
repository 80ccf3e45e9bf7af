package load

import (
	"context"
	"path/filepath"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

// An upload has no path, and browsers change the names of files. So a file of events that is new to its own load may have come
// another way, under another key. It is then known by the samples in the traces of other loads.

// checkOtherLoads refuses a file of which this load has no row yet, if another load has stored some.
func (l *loader) checkOtherLoads(ctx context.Context) error {
	isNew := l.tracer != nil && l.tracer.read.Rows == 0 && !l.tracer.finishes && !l.second
	if !isNew || l.Stmt.Again || l.event == 0 || l.file.isStream() {
		return nil
	}
	traces, err := l.otherTraces(ctx)
	if err != nil {
		return err
	}
	stored := map[sample]bool{}
	for _, encoded := range traces {
		if t, err := decodeTrace(encoded); err == nil && t.Event == l.event && t.Count > 0 {
			for _, s := range append(t.Samples, t.Last) {
				stored[s] = true
			}
		}
	}
	if shares, err := l.hasAnyOf(ctx, stored); !shares || err != nil {
		return err
	}
	other := "one of its name that was uploaded"
	if l.file.uploaded {
		other = "one that was loaded under another name or from the shell"
	}
	return l.conflict("this file shares events with %s; nothing was loaded", other).WithHint(sharedHint)
}

// otherTraces returns for an upload the traces of the last loads into its target, and for a path that of the upload of its name.
func (l *loader) otherTraces(ctx context.Context) ([][]byte, error) {
	if l.file.uploaded {
		return l.file.traces(ctx, l.keyPrefix())
	}
	name := &ast.Literal{Kind: ast.LitText, Text: filepath.Base(l.Stmt.File.Text)}
	asUpload := &loader{Config: l.Config, file: &input{name: name, uploaded: true}}
	was, err := l.Client.PeekLoad(ctx, l.Base, asUpload.fileKey(), nil)
	if err != nil {
		return nil, err
	}
	return [][]byte{was.Trace}, nil
}

// hasAnyOf says whether the file has one of some events. Rows without a time of their own may well come twice, and do not count.
func (l *loader) hasAnyOf(ctx context.Context, events map[sample]bool) (found bool, err error) {
	if len(events) == 0 {
		return false, nil
	}
	var hashes []uint64
	err = l.readThrough(ctx, func(b *tabular.Batch) {
		m := momentsOf(l.Stmt, b)
		if found || len(m.time) == 0 {
			return
		}
		hashes = rowhash.Rows(hashes, b)
		for i, row := range b.Row {
			found = found || events[sample{hashes[row-b.First], m.at(i)}]
		}
	})
	return found, err
}
