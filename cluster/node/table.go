package node

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The schema changes of look-ups and lists, which the code calls tables. Like a static segment, a list is created in the state
// Building, then filled, and then published under its name. Their rows are changed in table_rows.go.

// tableCommand returns the command that changes the look-ups and lists of one schema to those of another, nil if they
// are the same.
func tableCommand(now, next *schema.Schema) (*catalogCommand, error) {
	var changed []*schema.Table
	var dropped []schema.TableID
	for i := range next.Tables {
		t := &next.Tables[i]
		if old := tableByID(now, t.ID); old == nil || !sameTable(old, t) {
			changed = append(changed, t)
		}
	}
	for i := range now.Tables {
		if id := now.Tables[i].ID; tableByID(next, id) == nil {
			dropped = append(dropped, id)
		}
	}
	cmd := &catalogCommand{Base: now.Base, Name: now.Name, Table: &catalog.TableChange{Version: now.Version}}
	switch {
	case len(changed)+len(dropped) == 0:
		return nil, nil
	case len(changed)+len(dropped) > 1:
		return nil, diag.New(diag.Internal, diag.Span{}, "an edit of a schema changes %d look-ups or lists at once", len(changed)+len(dropped))
	case len(dropped) == 1:
		cmd.Op, cmd.Table.ID = catalog.OpDropTable, dropped[0]
	default:
		cmd.Op, cmd.Table.Table = catalog.OpPutTable, changed[0]
	}
	return cmd, nil
}

func tableByID(s *schema.Schema, id schema.TableID) *schema.Table {
	i := slices.IndexFunc(s.Tables, func(t schema.Table) bool { return t.ID == id })
	if i < 0 {
		return nil
	}
	return &s.Tables[i]
}

func sameTable(a, b *schema.Table) bool {
	return a.Name == b.Name && a.Key == b.Key && a.Building == b.Building && a.Created == b.Created && slices.Equal(a.Columns, b.Columns)
}

// Tables returns the rows of a base's look-ups and lists as they are now.
func (n *Node) Tables(sch *schema.Schema) catalog.Tables { return n.cat.Tables(sch) }

// PublishTable ends the building of a list. Without replace it fails if a list of its name was made meanwhile.
func (n *Node) PublishTable(ctx context.Context, base schema.BaseID, id schema.TableID, replace bool) (*schema.Schema, error) {
	next, err := n.publishTable(ctx, base, id, replace)
	return next, cmp.Or(err, n.afterInputChange(ctx, next, func(d *schema.Segment) bool { return replace && len(d.Tables) > 0 }))
}

func (n *Node) publishTable(ctx context.Context, base schema.BaseID, id schema.TableID, replace bool) (*schema.Schema, error) {
	n.schemas.editing.Lock(base)
	defer n.schemas.editing.Unlock(base)
	for {
		now, t, err := n.buildingTable(base, id)
		if err != nil {
			return nil, err
		}
		if _, taken := now.Table(t.Name, t.List()); taken && !replace {
			return nil, diag.New(diag.Exists, diag.Span{}, "there is a list or look-up %q by now", t.Name).WithHint("write CREATE OR REPLACE to take its place")
		}
		next, err := n.schemas.changeBy(ctx, now, tableCommandOf(now, catalog.OpPublishTable, id))
		if !errors.Is(err, catalog.ErrStale) {
			return next, err
		}
	}
}

// DropBuildingTable drops a list that is being built, with the values that it has so far. It is no error if it is gone already.
func (n *Node) DropBuildingTable(ctx context.Context, base schema.BaseID, id schema.TableID) error {
	n.schemas.editing.Lock(base)
	defer n.schemas.editing.Unlock(base)
	for {
		now, _, err := n.buildingTable(base, id)
		if err != nil {
			return nil // gone, or with its base
		}
		_, err = n.schemas.changeBy(ctx, now, tableCommandOf(now, catalog.OpDropTable, id))
		if !errors.Is(err, catalog.ErrStale) {
			return err
		}
	}
}

func tableCommandOf(now *schema.Schema, op catalog.Op, id schema.TableID) *catalogCommand {
	return &catalogCommand{Op: op, Base: now.Base, Name: now.Name, Table: &catalog.TableChange{Version: now.Version, ID: id}}
}

// buildingTable returns a list that is being built and its base's newest schema.
func (n *Node) buildingTable(base schema.BaseID, id schema.TableID) (*schema.Schema, *schema.Table, error) {
	s := n.cat.BaseByID(base)
	if s == nil {
		return nil, nil, fsm.ErrBaseDropped
	}
	if t := tableByID(s, id); t != nil && t.Building {
		return s, t, nil
	}
	return nil, nil, diag.New(diag.Conflict, diag.Span{}, "the list was begun again by somebody else while it was built").
		WithHint("run the statement once more")
}
