package source

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Parked is a message or a record that was not stored, or not whole.
type Parked struct {
	Contact string // empty if it names none; erasing the contact erases the message
	Reason  string
	Message string
	// Key tells it from the contact's other parked messages, so that one that is sent again is parked once. Empty: its text does.
	Key string
	At  int64 // when it was parked, ms; only ShowParked sets it
}

// Limits of parked messages. Longer texts are cut.
const (
	maxParkedBytes = 32 << 10
	maxReasonBytes = 1 << 10
	// MaxShownParked is how many parked messages of a source are listed.
	MaxShownParked = 1000
)

// nobody is the contact of an annex that has the parked messages without one. A contact of that id would only share its fate.
const nobody = "\x01nobody"

func (w *Writer) park(ctx context.Context, src *catalog.Source, parked []Parked) error {
	if len(parked) == 0 {
		return nil
	}
	_, annex, err := w.bases(src)
	if err != nil {
		return err
	}
	part, now := &change.Track{Event: catalog.AnnexParked}, w.node.Clock(annex)
	var rows change.Rows
	for _, p := range parked {
		if !ValidID(p.Contact) {
			p.Contact = nobody
		}
		part.IDs.AppendString(p.Contact)
		part.Times = append(part.Times, now)
		part.EventIDs = append(part.EventIDs, scalar.HashKey(strconv.FormatUint(src.ID, 10)+"/"+cmp.Or(p.Key, p.Message, p.Reason)))
		rows.Begin()
		rows.Put(uint32(catalog.ParkedSource), intType, change.OpSet, intValue(src.ID))
		rows.Put(uint32(catalog.ParkedReason), textType, change.OpSet, textValue(cut(p.Reason, maxReasonBytes)))
		rows.Put(uint32(catalog.ParkedMessage), textType, change.OpSet, textValue(cut(p.Message, maxParkedBytes)))
	}
	part.Props = rows.Columns()
	done, err := w.apply(ctx, annex, part)
	w.Meter(src).parked(done.Events)
	return err
}

// cut returns a text as UTF-8 of about so many bytes.
func cut(text string, most int) string {
	if len(text) > most {
		text = text[:most] + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// ShowParked returns the newest parked messages of a source, the newest first.
func (w *Writer) ShowParked(ctx context.Context, src *catalog.Source) (all []Parked, err error) {
	_, annex, err := w.bases(src)
	if err != nil {
		return nil, err
	}
	text := fmt.Sprintf("SELECT time, contact, reason, message FROM parked WHERE source = $1 ORDER BY time DESC LIMIT %d", MaxShownParked)
	rows, err := w.ask(ctx, annex, text, intValue(src.ID))
	for _, r := range rows {
		all = append(all, Parked{At: r[0].I, Contact: strings.TrimPrefix(r[1].S, nobody), Reason: r[2].S, Message: r[3].S})
	}
	return all, err
}

// CountParked returns how many parked messages the sources of a base have, by their ids.
func (w *Writer) CountParked(ctx context.Context, base schema.BaseID) (map[uint64]int64, error) {
	counts, annex := map[uint64]int64{}, w.node.Catalog().Annex(base)
	if annex == nil {
		return counts, nil
	}
	rows, err := w.ask(ctx, annex, "SELECT source, count(*) FROM parked GROUP BY source")
	for _, r := range rows {
		counts[uint64(r[0].I)] = r[1].I
	}
	return counts, err
}

// DropParked removes the parked messages of a source, and says how many there were.
func (w *Writer) DropParked(ctx context.Context, src *catalog.Source) (uint64, error) {
	_, annex, err := w.bases(src)
	if err != nil {
		return 0, err
	}
	stmt, err := parse.Statement("DELETE FROM parked WHERE source = $1")
	if err != nil {
		return 0, err
	}
	q, err := write.DeleteEvents(stmt.(*ast.DeleteEvents), annex, w.options(annex, intValue(src.ID)))
	if err != nil {
		return 0, err
	}
	done, err := w.node.DeleteEvents(ctx, q, annex)
	return done.Removed, err
}
