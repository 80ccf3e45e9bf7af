package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"math"

	"github.com/musterdb/muster/cluster/live/changes"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// changesBatch is how many records WATCH CHANGES reads at once. Each batch costs a call to every group.
const changesBatch = 4096

// ChangeSink is a WatchSink that also takes the lines of WATCH CHANGES.
type ChangeSink interface {
	Changes([]node.Change) error
}

// Expiry says that the events of a watched table are gone up to an instant, by its KEEP.
type Expiry struct {
	Table string
	Until int64 // ms, included
}

// beginRecording completes the options of a base whose edit has turned its changes on.
func (x *execution) beginRecording(now, next *schema.Schema) {
	recorded := &next.Options.Changes
	if now.Options.Changes.Given() || !recorded.Given() {
		return
	}
	// A position from before a pause must be older than this, whatever the clock says.
	recorded.Since = max(x.node.Clock(now), recorded.Since+1)
	if recorded.Secret == [2]uint64{} {
		var secret [16]byte
		rand.Read(secret[:])
		recorded.Secret = [2]uint64{binary.LittleEndian.Uint64(secret[:]), binary.LittleEndian.Uint64(secret[8:])}
	}
}

// changeWatch is a WATCH CHANGES under way. It makes lines of the records of its subscription.
type changeWatch struct {
	x       *execution
	watched *bind.Watched
	sub     *node.Subscription

	sch    *schema.Schema // that tables and shape are of
	tables []changes.Table
	shape  changes.Shape
}

// newChangeWatch checks that the tables still have the shape of the position from which the watch goes on, if there is one.
func (x *execution) newChangeWatch(watched *bind.Watched, sub *node.Subscription) (*changeWatch, error) {
	w := &changeWatch{x: x, watched: watched, sub: sub, shape: sub.Position().Shape()}
	return w, w.followSchema()
}

// followSchema moves on to the subscription's schema, and checks the caller's access again.
func (w *changeWatch) followSchema() error {
	if _, err := w.x.stillWatchable(); err != nil {
		return err
	}
	sch := w.sub.Schema()
	if sch == w.sch {
		return nil
	}
	w.sch, w.tables = sch, nil
	for _, named := range w.watched.Tables {
		table, exists := changes.TableOf(sch, named.ID, w.x.policy(sch).Mask.InTable)
		if !exists {
			return diag.New(diag.Name, diag.Span{}, "%s was dropped", phrase.Name(named.Name))
		}
		w.tables = append(w.tables, table)
	}
	if w.shape != (changes.Shape{}) && !w.shape.Holds(sch, w.tables) {
		return diag.New(diag.PositionExpired, diag.Span{}, "the tables are not those of the position, or a column, a mask, a KEEP or an ID of theirs has changed since").
			WithHint("drop the rows that you hold, and begin again with FROM START")
	}
	w.shape = changes.ShapeOf(sch, w.tables)
	return nil
}

// send reads the rows of some records, and sends them.
func (w *changeWatch) send(ctx context.Context, records []node.Transition, to ChangeSink) error {
	lines, err := w.read(ctx, records)
	if errors.Is(err, node.ErrTooManyChanges) {
		if err := w.send(ctx, records[:len(records)/2], to); err != nil {
			return err
		}
		return w.send(ctx, records[len(records)/2:], to)
	}
	if err != nil || len(lines) == 0 {
		return err
	}
	for i := range lines {
		lines[i].Position.SetShape(w.shape)
	}
	if err := w.findTargets(ctx, lines); err != nil {
		return err
	}
	if err := w.x.releaseRows(int64(len(lines))); err != nil {
		return err
	}
	return to.Changes(lines)
}

func (w *changeWatch) read(ctx context.Context, records []node.Transition) ([]node.Change, error) {
	for {
		if err := w.followSchema(); err != nil {
			return nil, err
		}
		lines, err := w.x.node.ReadChanges(ctx, w.sch, w.tables, records)
		if err == nil || errors.Is(err, node.ErrTooManyChanges) {
			return lines, err
		}
		if !errors.Is(err, node.ErrNewerSchema) {
			return nil, cmp.Or(w.sub.RefreshSchema(ctx), err) // a dropped base explains it better
		}
		if err := w.x.node.SyncCatalog(ctx); err != nil {
			return nil, err
		}
		if err := w.sub.RefreshSchema(ctx); err != nil {
			return nil, err
		}
	}
}

// findTargets sets Into in the lines of merges.
func (w *changeWatch) findTargets(ctx context.Context, lines []node.Change) error {
	var merged []string
	for i := range lines {
		if lines[i].Kind == changes.Merged && len(lines[i].ID) > 0 {
			merged = append(merged, string(lines[i].ID))
		}
	}
	if merged == nil {
		return nil
	}
	ctx, _ = consistency.With(ctx, consistency.Demand{}) // whatever the request allows: the merge must be known
	pasts, err := identity.Of(w.x.node, w.sch).Merged(ctx, merged)
	for i := range lines {
		if line := &lines[i]; line.Kind == changes.Merged {
			line.Into = targetAt(pasts[string(line.ID)].Merges, line.At)
			line.IntoKey = changes.KeyOf(&w.sch.Options.Changes, []byte(line.Into))
		}
	}
	return err
}

// targetAt returns the target of the merge that is nearest to an instant. An id can be used and merged again.
func targetAt(merges []identity.Merge, instant int64) (into string) {
	nearest := int64(math.MaxInt64)
	for _, m := range merges {
		if distance := max(m.At-instant, instant-m.At); distance < nearest {
			nearest, into = distance, m.Into
		}
	}
	return into
}

// completeMark gives a progress mark the shape, and says what KEEP has ended.
func (w *changeWatch) completeMark(p *Progress) error {
	if err := w.followSchema(); err != nil {
		return err
	}
	p.Position.SetShape(w.shape)
	for _, table := range w.watched.Tables {
		if ev, isEvent := w.sch.EventByID(table.ID); isEvent && ev.Keep != 0 && p.CaughtUp {
			p.Expired = append(p.Expired, Expiry{table.Name, p.Clock - ev.Keep.Milliseconds()})
		}
	}
	return nil
}
