package source

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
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
	// Earliest is when it was made at the earliest, ms; 0 if that is not known. One from before its contact's deletion is not parked.
	Earliest int64

	rowID     uint64 // by which a tombstone knows one of its rows; 0 if there is none
	hasTraits bool   // it is written as a row of attributes too, which counts it if it is suppressed
}

// Limits of parked messages. Longer texts are cut.
const (
	maxParkedBytes = 32 << 10
	maxReasonBytes = 1 << 10
	// parkedOverhead is about what a parked message takes beside its texts.
	parkedOverhead = 128
	// defaultParkedMiB is how much those of one source may take. The write that goes beyond it is parked whole.
	defaultParkedMiB = 64
	// measureParkedEvery is how long a node counts by itself, before it asks what other nodes have parked and what has gone.
	measureParkedEvery = time.Second
)

// nobody is the contact of an annex that has the parked messages without one. A contact of that id would only share its fate.
const noContact = "\x01nobody"

func (w *Writer) park(ctx context.Context, src *catalog.Source, parked []Parked) error {
	if len(parked) == 0 {
		return nil
	}
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	parked, err = w.dropSuppressed(ctx, src, base, parked)
	if err != nil {
		return err
	}
	parked, err = w.dropErased(ctx, base, parked)
	if err != nil {
		return err
	}
	fresh, err := w.dropAlreadyParked(ctx, src, systemBase, parked)
	if err != nil || len(fresh) == 0 {
		return err
	}
	meter, limit := w.Meter(src), intOption(src, optionParked, defaultParkedMiB)
	if w.parkedBytes(ctx, src, systemBase) >= int64(limit)<<20 {
		full := diag.New(diag.Unavailable, diag.Span{},
			"the parked messages take the %d MiB of the option %s, and no more are parked until DROP PARKED", limit, optionParked)
		if src.Kind == catalog.Kafka { // a topic can wait; the other messages of a request cannot
			return full
		}
		meter.note(full, &meter.counts.Lost, len(fresh))
		return nil
	}
	var total int64
	part, now := &change.Track{Event: catalog.AnnexParked}, w.node.Clock(systemBase)
	var rows change.Rows
	for _, p := range fresh {
		key := p.storageKey(src)
		part.IDs.AppendString(key.contact)
		part.Times, part.EventIDs = append(part.Times, now), append(part.EventIDs, key.id)
		reason, message := truncate(p.Reason, maxReasonBytes), truncate(withoutKeys(p.Message), maxParkedBytes)
		size := parkedOverhead + len(key.contact) + len(reason) + len(message)
		total += int64(size)
		rows.Begin()
		rows.Put(uint32(catalog.ParkedSource), intType, change.OpSet, intValue(src.ID))
		rows.Put(uint32(catalog.ParkedReason), textType, change.OpSet, textValue(reason))
		rows.Put(uint32(catalog.ParkedMessage), textType, change.OpSet, textValue(message))
		rows.Put(uint32(catalog.ParkedBytes), intType, change.OpSet, intValue(uint64(size)))
	}
	part.Props = rows.Columns()
	done, err := w.apply(ctx, systemBase, part)
	meter.parked(done.Events, total)
	return err
}

// notErased leaves out the messages that would bring back what an erasure has removed.
func (w *Writer) dropErased(ctx context.Context, base *schema.Schema, parked []Parked) (kept []Parked, _ error) {
	refs := make([]contactRef, len(parked))
	var identified []node.Message
	for i, p := range parked {
		refs[i] = contactRef{p.Contact, p.Earliest}
		if p.rowID != 0 {
			identified = append(identified, p.row())
		}
	}
	repeated, err := w.node.Erased(ctx, base, identified)
	if err != nil {
		return nil, err
	}
	erased, err := w.wereErased(ctx, base, refs)
	for i := range erased {
		if !erased[i] && !repeated[parked[i].row()] {
			kept = append(kept, parked[i])
		}
	}
	return kept, err
}

// row returns what tells the message by its id alone.
func (p *Parked) row() node.Message {
	return node.Message{Contact: p.Contact, Earliest: Untimed, ID: p.rowID}
}

// parkedPlace is the contact and the event id that a parked message has in an annex.
type parkedKey struct {
	contact string
	id      uint64
}

func (p *Parked) storageKey(src *catalog.Source) parkedKey {
	key := parkedKey{p.Contact, scalar.HashKey(strconv.FormatUint(src.ID, 10) + "/" + cmp.Or(p.Key, p.Message, p.Reason))}
	if !ValidID(key.contact) {
		key.contact = noContact
	}
	return key
}

// notYetParked leaves out the repetitions. A shard would drop them too, but keep their texts, which differ and count for no limit.
func (w *Writer) dropAlreadyParked(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, parked []Parked) (fresh []Parked, _ error) {
	present := map[parkedKey]bool{}
	for page := range slices.Chunk(parked, idsPerScan) {
		keys, values := make([]parkedKey, len(page)), make([]schema.Value, 2*len(page))
		for i := range page {
			keys[i] = page[i].storageKey(src)
			values[i], values[len(page)+i] = textValue(keys[i].contact), schema.Value{Kind: schema.KindKey, I: int64(keys[i].id)}
		}
		text := "SELECT contact, event_id FROM parked WHERE contact IN " + placeholders(0, len(page)) + " AND event_id IN " + placeholders(len(page), len(page))
		rows, err := w.query(ctx, systemBase, text, values...)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			present[parkedKey{r[0].S, uint64(r[1].I)}] = true
		}
		for i, key := range keys {
			if !present[key] {
				fresh, present[key] = append(fresh, page[i]), true
			}
		}
	}
	return fresh, nil
}

// parkedBytes returns about how much the parked messages of a source take. If a group cannot be asked, it is what this node knows.
func (w *Writer) parkedBytes(ctx context.Context, src *catalog.Source, systemBase *schema.Schema) int64 {
	m := w.Meter(src)
	known, due := m.knownParkedBytes()
	if !due {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, Patience/2)
	defer cancel()
	rows, err := w.query(ctx, systemBase, "SELECT sum(bytes) FROM parked WHERE source = $1", intValue(src.ID))
	if err != nil {
		return known
	}
	m.parked(0, rows[0][0].I-known)
	return rows[0][0].I
}

// knownParkedBytes tells one caller in each measureParkedEvery that it is due to ask the annex.
func (m *Meter) knownParkedBytes() (bytes int64, due bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now := m.now(); max(now-m.parkedAt, m.parkedAt-now) >= measureParkedEvery.Milliseconds() {
		m.parkedAt, due = now, true
	}
	return m.parkedBytes, due
}

func (m *Meter) outdateParkedBytes() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.parkedAt = 0
}

// cutMark ends a text that was cut.
const truncationMark = "…"

// cut returns a text as UTF-8 of about so many bytes.
func truncate(text string, maxBytes int) string {
	if len(text) > maxBytes {
		text = text[:maxBytes] + truncationMark
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// ShowParked calls each with the parked messages of a source, the newest first.
func (w *Writer) ShowParked(ctx context.Context, src *catalog.Source, each func(Parked) error) error {
	_, systemBase, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	const text = "SELECT time, contact, reason, message FROM parked WHERE source = $1 ORDER BY time DESC"
	return w.queryEach(ctx, systemBase, text, []schema.Value{intValue(src.ID)}, func(r []schema.Value) error {
		return each(Parked{At: r[0].I, Contact: strings.TrimPrefix(r[1].S, noContact), Reason: r[2].S, Message: r[3].S})
	})
}

// CountParked returns how many parked messages the sources of a base have, by their ids.
func (w *Writer) CountParked(ctx context.Context, base schema.BaseID) (map[uint64]int64, error) {
	counts, systemBase := map[uint64]int64{}, w.node.Catalog().Annex(base)
	if systemBase == nil {
		return counts, nil
	}
	rows, err := w.query(ctx, systemBase, "SELECT source, count(*) FROM parked GROUP BY source")
	for _, r := range rows {
		counts[uint64(r[0].I)] = r[1].I
	}
	return counts, err
}

// DropParked removes the parked messages of a source, and says how many there were.
func (w *Writer) DropParked(ctx context.Context, src *catalog.Source) (uint64, error) {
	_, systemBase, err := w.schemasOf(src)
	if err != nil {
		return 0, err
	}
	return w.dropParked(ctx, src, systemBase, "source = $1", []schema.Value{intValue(src.ID)})
}

// dropParked removes those that fit a condition.
func (w *Writer) dropParked(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, where string, values []schema.Value) (uint64, error) {
	stmt, err := parse.Statement("DELETE FROM parked WHERE " + where)
	if err != nil {
		return 0, err
	}
	q, err := write.DeleteEvents(stmt.(*ast.DeleteEvents), systemBase, w.systemBindOptions(systemBase, values...))
	if err != nil {
		return 0, err
	}
	done, err := w.node.DeleteEvents(ctx, q, systemBase)
	w.Meter(src).outdateParkedBytes()
	return done.Removed, err
}
