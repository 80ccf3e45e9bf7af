package source

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/internal/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Parked is a dead letter: a message or a record that was not stored, or only in part. It is kept in the system base, as an event of its
// contact, until it expires, is sent again, or is dropped.
type Parked struct {
	Contact string // empty if it names none; erasing the contact erases the message
	Reason  string
	Message string
	// Key deduplicates the parked messages of a contact, so that a retry is parked once. If it is empty, the text is used.
	Key string
	At  int64 // when it was parked, ms; only ShowParked sets it
	// Earliest is the earliest time at which it can have been made, ms; 0 if unknown. A message from before the deletion of its contact is
	// not parked.
	Earliest int64

	awaits    bool   // its reason names another record that it waits for
	rowID     uint64 // the deduplication id of one of its rows, which a tombstone may remember; 0 if there is none
	position  int64  // as row.position
	hasTraits bool   // it is also written as a row of attributes, which the shard counts if it is suppressed
}

// Limits of parked messages. Longer texts are truncated.
const (
	maxParkedBytes = 32 << 10
	maxReasonBytes = 1 << 10
	// parkedOverhead is about what a parked message takes beside its texts.
	parkedOverhead = 128
	// defaultParkedMiB is the quota of one source. It is checked before a write, so the write that exceeds it is still parked whole.
	defaultParkedMiB = 64
	// measureParkedEvery is how often a node queries the real size. In between it adds only what it has parked itself.
	measureParkedEvery = time.Second
)

// noContact is the id in the system base that holds the parked messages without a contact. If a real contact had this id, its erasure would
// remove them too, and nothing worse.
const noContact = "\x01nobody"

// park stores dead letters durably. It is idempotent.
func (w *Writer) park(ctx context.Context, src *catalog.Source, parked []Parked) error {
	if len(parked) == 0 {
		return nil
	}
	base, systemBase, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	// A parked message is personal data, and the shards' checks do not cover the system base. So drop the messages of suppressed and erased
	// people here.
	parked, err = w.dropSuppressed(ctx, src, base, parked)
	if err != nil {
		return err
	}
	parked, err = w.dropErased(ctx, base, parked)
	if err != nil {
		return err
	}
	// Drop retries before checking the quota: a message that is parked already must not fail, or count as lost.
	fresh, err := w.dropAlreadyParked(ctx, src, systemBase, parked)
	if err != nil || len(fresh) == 0 {
		return err
	}
	meter := w.Meter(src)
	limit := intOption(src, optionParked, defaultParkedMiB)
	if w.parkedBytes(ctx, src, systemBase) >= int64(limit)<<20 {
		full := diag.New(diag.Unavailable, diag.Span{},
			"the parked messages take the %d MiB of the option %s, and no more are parked until DROP PARKED", limit, optionParked)
		// Kafka keeps its records, so the consumer can wait until there is space.
		if src.Kind == catalog.Kafka {
			return full
		}
		// A failed request would hold up its good messages too. So these dead letters are lost, and counted as that.
		meter.note(full, &meter.counts.Lost, len(fresh))
		return nil
	}
	var total int64
	part := &change.Track{Event: eventParked}
	now := w.node.Clock(systemBase)
	var rows change.Rows
	for _, p := range fresh {
		key := p.storageKey(src)
		part.IDs.AppendString(key.contact)
		part.Times = append(part.Times, now)
		part.EventIDs = append(part.EventIDs, key.id)
		reason := truncate(p.Reason, maxReasonBytes)
		// Hide write keys before truncating, or a key that is cut in two would not be recognised.
		message := truncate(withoutKeys(p.Message), maxParkedBytes)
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

// dropErased removes the messages that would bring back data of an erased contact.
func (w *Writer) dropErased(ctx context.Context, base *schema.Schema, parked []Parked) (kept []Parked, _ error) {
	refs := make([]identity.Ref, len(parked))
	var identified []node.Message
	for i, p := range parked {
		refs[i] = identity.Ref{ID: p.Contact, Earliest: p.Earliest}
		if p.position != 0 {
			refs[i].Earliest = Untimed // its time is compared together with its position
		}
		if p.rowID != 0 || p.position != 0 && ValidID(p.Contact) {
			identified = append(identified, p.row())
		}
	}
	// A tombstone recognises a message in two ways. First by its id, which catches a retry that looks newer than the erasure.
	repeated, err := w.node.Erased(ctx, base, identified)
	if err != nil {
		return nil, err
	}
	// Then by its time.
	erased, err := identity.Of(w.node, base).WereErased(ctx, refs)
	for i := range erased {
		if !erased[i] && !repeated[parked[i].row()] {
			kept = append(kept, parked[i])
		}
	}
	return kept, err
}

// row returns the message in a form that a tombstone can match only by its id: Untimed is later than any deletion.
// A record with a position keeps its time, since only the shard knows which of the two decides.
func (p *Parked) row() node.Message {
	if p.position != 0 {
		return node.Message{Contact: p.Contact, Earliest: cmp.Or(p.Earliest, Untimed), Position: p.position}
	}
	return node.Message{Contact: p.Contact, Earliest: Untimed, ID: p.rowID}
}

// parkedKey is the primary key of a parked message in the system base: its contact and its event id.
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

// dropAlreadyParked removes the messages that are parked already, or occur twice in the batch. The shard would drop the duplicate events
// too, but would keep their texts in its dictionary, where no quota counts them.
func (w *Writer) dropAlreadyParked(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, parked []Parked) (fresh []Parked, _ error) {
	present := map[parkedKey]bool{}
	for page := range slices.Chunk(parked, idsPerScan) {
		// The parameters are all contacts, followed by all event ids.
		keys := make([]parkedKey, len(page))
		values := make([]schema.Value, 2*len(page))
		for i := range page {
			keys[i] = page[i].storageKey(src)
			values[i] = textValue(keys[i].contact)
			values[len(page)+i] = schema.Value{Kind: schema.KindKey, I: int64(keys[i].id)}
		}
		text := "SELECT contact, event_id FROM parked WHERE contact IN " + systembase.Placeholders(0, len(page)) + " AND event_id IN " + systembase.Placeholders(len(page), len(page))
		rows, err := w.query(ctx, systemBase, text, values...)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			present[parkedKey{r[0].S, uint64(r[1].I)}] = true
		}
		for i, key := range keys {
			if !present[key] {
				fresh = append(fresh, page[i])
				present[key] = true
			}
		}
	}
	return fresh, nil
}

// parkedBytes estimates the size of a source's parked messages. If the query fails, it returns this node's last estimate.
func (w *Writer) parkedBytes(ctx context.Context, src *catalog.Source, systemBase *schema.Schema) int64 {
	m := w.Meter(src)
	known, due := m.knownParkedBytes()
	if !due {
		return known
	}
	// The query reads all groups. One that is down must not use up the time of a request that writes to others.
	ctx, cancel := context.WithTimeout(ctx, Patience/2)
	defer cancel()
	rows, err := w.query(ctx, systemBase, "SELECT sum(bytes) FROM parked WHERE source = $1", intValue(src.ID))
	if err != nil {
		return known
	}
	// Correct the estimate by the difference, which keeps what other requests have added meanwhile.
	m.parked(0, rows[0][0].I-known)
	return rows[0][0].I
}

// knownParkedBytes returns this node's estimate. due is true for one caller in each measureParkedEvery, who should refresh it.
func (m *Meter) knownParkedBytes() (bytes int64, due bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now := m.now(); max(now-m.parkedAt, m.parkedAt-now) >= measureParkedEvery.Milliseconds() {
		m.parkedAt = now
		due = true
	}
	return m.parkedBytes, due
}

func (m *Meter) outdateParkedBytes() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.parkedAt = 0
}

// truncationMark ends a truncated text. Resend skips the messages that end with it.
const truncationMark = "…"

// truncate shortens a text to about maxBytes, and makes it valid UTF-8.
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
	return systembase.QueryEach(ctx, w.node, systemBase, text, []schema.Value{intValue(src.ID)}, func(r []schema.Value) error {
		return each(Parked{At: r[0].I, Contact: strings.TrimPrefix(r[1].S, noContact), Reason: r[2].S, Message: r[3].S})
	})
}

// CountParked returns how many parked messages the sources of a base have, by their ids.
func (w *Writer) CountParked(ctx context.Context, base schema.BaseID) (map[uint64]int64, error) {
	counts := map[uint64]int64{}
	systemBase := w.systemBaseOf(base)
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

// dropParked deletes the parked messages that match a condition, and returns their number.
func (w *Writer) dropParked(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, where string, values []schema.Value) (uint64, error) {
	stmt, err := parse.Statement("DELETE FROM parked WHERE " + where)
	if err != nil {
		return 0, err
	}
	q, err := write.DeleteEvents(stmt.(*ast.DeleteEvents), systemBase, systembase.BindOptions(w.node, systemBase, values...))
	if err != nil {
		return 0, err
	}
	done, err := w.node.DeleteEvents(ctx, q, systemBase)
	// Even a failed deletion may have freed space, so the next write measures again.
	w.Meter(src).outdateParkedBytes()
	return done.Removed, err
}
