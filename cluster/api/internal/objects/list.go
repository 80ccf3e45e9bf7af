package objects

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

type tableKey struct {
	base schema.BaseID
	id   schema.TableID
}

// ListResult is what became of a list.
type ListResult struct {
	List     string `json:"list"`
	Replaced bool   `json:"replaced,omitempty"`
	Values   uint64 `json:"values"`
	Rejected int64  `json:"rejected,omitempty"` // rows without a value
	// Header is what of the first line was taken for the name of the column, unless that is value. It is not in the list.
	Header string `json:"header,omitempty"`

	DryRun   bool               `json:"dry_run,omitempty"` // nothing was changed
	Triggers *protocol.Triggers `json:"triggers,omitempty"`
}

// String returns the result as a message.
func (r ListResult) String() string {
	return "list " + r.List + " " + protocol.Defined(r.Replaced, r.DryRun) + " with " + phrase.Counted(r.Values, "value") + r.Triggers.Text(r.DryRun)
}

// CreateList runs CREATE LIST with values. The form with a file is run by the client, which uploads the rows.
func (k *Keeper) CreateList(ctx context.Context, b Base, stmt *ast.CreateList) (ListResult, error) {
	if stmt.File != nil {
		return ListResult{}, diag.New(diag.Invalid, stmt.File.At, "the server reads no files").
			WithHint("post the file to /v1/bases/NAME/lists/LIST, or let muster query read it: muster query -c \"CREATE LIST …\"")
	}
	return k.FillList(ctx, b, stmt, func(put func([]string) error) error {
		values, err := write.ListValues(stmt.Values, bind.Options{Params: b.Params})
		if err != nil {
			return err
		}
		return put(values)
	})
}

// FillList creates a list atomically: after an error there is no new list. fill supplies the values by calling put any number of times.
func (k *Keeper) FillList(ctx context.Context, b Base, stmt *ast.CreateList, fill func(put func([]string) error) error) (ListResult, error) {
	key, replaced, err := k.beginTable(ctx, b, stmt.Name, func(now *schema.Schema, opt bind.Options) (*schema.Table, error) {
		return write.CreateList(stmt, now, opt)
	})
	if err != nil {
		return ListResult{}, err
	}
	defer k.builds.End(key)
	res := ListResult{List: stmt.Name.Name, Replaced: replaced}
	err = fill(func(values []string) error {
		done, err := k.node.ChangeRows(ctx, key.base, key.id, rowsOf(values, false))
		res.Values += done.Created
		return err
	})
	if err := k.endTable(ctx, key, stmt.Replace, err); err != nil {
		return ListResult{}, err
	}
	return res, nil
}

// endTable publishes a table that was filled, or drops it if filling it failed.
func (k *Keeper) endTable(ctx context.Context, key tableKey, replace bool, err error) error {
	// This is the last chance to notice KILL.
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		// Publishing ignores cancellation. Otherwise it could still take effect after this request has reported a failure.
		_, err = k.node.PublishTable(context.WithoutCancel(ctx), key.base, key.id, replace)
	}
	if err != nil {
		return k.abandon(ctx, key, err)
	}
	return nil
}

func rowsOf(values []string, remove bool) *tables.Change {
	ch := &tables.Change{Delete: remove, Rows: make([]tables.Row, len(values))}
	for i, v := range values {
		ch.Rows[i].Key = v
	}
	return ch
}

// beginTable adds the empty, hidden list or look-up to the schema.
func (k *Keeper) beginTable(ctx context.Context, b Base, name ast.Ident, table func(*schema.Schema, bind.Options) (*schema.Table, error)) (key tableKey, replaced bool, err error) {
	if err := k.dropLeftover(ctx, b, name); err != nil {
		return key, false, err
	}
	// The change ignores cancellation. Otherwise it could still take effect after this request has returned, with nobody to clean up.
	_, err = k.change(context.WithoutCancel(ctx), b, func(now *schema.Schema, opt bind.Options) (*schema.Schema, error) {
		t, err := table(now, opt)
		if err != nil {
			return nil, err
		}
		_, replaced = now.Table(name.Name, t.List())
		// The build is registered before the schema shows it, or another statement would drop it as a leftover. This function runs again
		// after a conflict, so the former attempt's key is removed first.
		k.builds.End(key)
		key = tableKey{now.Base, t.ID}
		k.builds.Begin(key)
		return withTable(now, t), nil
	})
	if err != nil {
		k.builds.End(key)
	}
	return key, replaced, err
}

// dropLeftover drops the unfinished table that a failed statement has left under a name. If a running statement is filling it, that is a
// conflict.
func (k *Keeper) dropLeftover(ctx context.Context, b Base, name ast.Ident) error {
	sch, err := k.node.Schema(b.Name)
	if err != nil {
		return err
	}
	for i := range sch.Tables {
		t := &sch.Tables[i]
		if !t.Building || t.Name != name.Name {
			continue
		}
		if k.builds.Has(tableKey{sch.Base, t.ID}) {
			return diag.New(diag.Conflict, name.At, "the %s %s is being filled by another statement", map[bool]string{true: "list", false: "look-up"}[t.List()], phrase.Name(name.Name)).
				WithHint("let it finish, or end it: SHOW QUERIES, KILL")
		}
		if err := k.node.DropBuildingTable(ctx, sch.Base, t.ID); err != nil {
			return err
		}
	}
	return nil
}

// cleanUpTimeout bounds the time for dropping an unfinished table.
const cleanUpTimeout = 10 * time.Second

// abandon drops the unfinished table, and returns err. If that fails, the next CREATE of its name or the next start drops it.
func (k *Keeper) abandon(ctx context.Context, key tableKey, err error) error {
	// The request's context may be the very reason for the failure, so the clean-up has its own.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
	defer stop()
	_ = k.node.DropBuildingTable(ctx, key.base, key.id) // the caller needs the first error, not this one
	return err
}

// AlterList runs ALTER LIST, and returns how many values the list has then.
func (k *Keeper) AlterList(ctx context.Context, b Base, stmt *ast.AlterList) (tables.Done, int, error) {
	sch, opt, err := k.schema(b)
	if err != nil {
		return tables.Done{}, 0, err
	}
	p, err := write.AlterList(stmt, sch, opt)
	if err != nil {
		return tables.Done{}, 0, err
	}
	done, err := k.node.ChangeRows(ctx, sch.Base, p.Table.ID, rowsOf(p.Values, !p.Add))
	if err != nil {
		return done, 0, err
	}
	return done, k.node.Tables(sch).Table(p.Table.ID).Len(), nil
}
