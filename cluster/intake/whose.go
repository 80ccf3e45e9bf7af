package intake

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// statement returns the COPY that a request stands for.
func (req *Request) statement() *ast.CopyFrom {
	stmt := &ast.CopyFrom{Target: ast.Ident{Name: req.Target}}
	if req.By != "" {
		stmt.By = &ast.Name{Parts: []ast.Ident{{Name: req.By}}}
	}
	if req.OnlyEmpty {
		stmt.Options = append(stmt.Options, ast.Option{Key: ast.Ident{Name: ast.OptionOnlyEmpty}, Value: "true"})
	}
	if req.OnlyExisting {
		stmt.Options = append(stmt.Options, ast.Option{Key: ast.Ident{Name: ast.OptionOnlyExisting}, Value: "true"})
	}
	if req.OnlyNew {
		stmt.Options = append(stmt.Options, ast.Option{Key: ast.Ident{Name: ast.OptionOnlyNew}, Value: "true"})
	}
	if req.Time != "" {
		stmt.Options = append(stmt.Options, ast.Option{Key: ast.Ident{Name: ast.OptionTime}, Value: req.Time})
	}
	if req.Copy != nil {
		stmt.Options = append(stmt.Options, req.Copy.Options...)
		stmt.Again = req.Copy.Again
		stmt.Where = req.Copy.Where
	}
	return stmt
}

// findWith returns how the rows of a request find their contacts.
func (req *Request) findWith(f *finder.Finder) ingest.Find {
	return func(ctx context.Context, values []string, more bool) ([]ingest.Match, error) {
		q := finder.Question{Base: req.Base, By: cmp.Or(req.By, "id"), Values: values, More: more, Permit: req.Permit}
		q.Former = !req.ReusesIDs && req.Copy == nil
		return f.Find(ctx, q)
	}
}

// Sought is a request to look up the contacts of one block by attribute.
type Sought struct {
	finder.Block          // without a load nothing is noted, as for a dry run
	By           string   `json:"by"`
	Values       []string `json:"values"`
	More         bool     `json:"more,omitempty"` // further blocks are likely to follow
	// Creates assigns a new contact id to each unknown address.
	Creates bool `json:"creates,omitempty"`
	// Former asks who has had each unknown address.
	Former bool `json:"former,omitempty"`
}

// FindContacts looks up the contact of each row of a block.
func (w *Writer) FindContacts(ctx context.Context, base string, s Sought, permit finder.Permit) ([]ingest.Match, error) {
	if len(s.Values) > tabular.BatchRows {
		return nil, diag.New(diag.Limit, diag.Span{}, "a block has at most %d rows, not %d", tabular.BatchRows, len(s.Values))
	}
	q := finder.Question{Base: base, By: s.By, Values: s.Values, Creates: s.Creates, Former: s.Former, DryRun: s.Load == 0, Permit: permit}
	if s.Load == 0 {
		return finder.New(w.node).Find(ctx, q)
	}
	sch, err := w.node.Schema(base)
	if err == nil {
		err = w.checkLoad(sch, s.Load)
	}
	if err != nil {
		return nil, err
	}
	q.More = s.More
	return w.finders.Find(ctx, sch.Base, s.Block, q)
}
