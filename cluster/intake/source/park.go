package source

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/systembase"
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
	// Question has the ways to let it be stored, if there is a choice.
	Question *diag.Question
	// Key deduplicates the parked messages of a contact, so that a retry is parked once. If it is empty, the text is used.
	Key string
	At  int64 // when it was first parked, ms; 0 is now
	// Earliest is the earliest time at which it can have been made, ms; 0 if unknown. A message from before the deletion of its contact is
	// not parked.
	Earliest int64

	waits     bool   // for its contact (waiting.go)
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
	// defaultParkedMiB is the allowance of one source, for its waiting records and again for its other parked messages. For the latter it is
	// checked before a write, so the write that exceeds it is still parked whole.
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
	parked, err = w.dropWaitingOfErased(ctx, src, base, parked)
	if err != nil {
		return err
	}
	parked, err = w.dropErased(ctx, base, parked)
	if err != nil {
		return err
	}
	// Drop retries before checking the quota: a message that is parked already must not fail, or count as lost.
	fresh, err := w.dropAlreadyParked(ctx, src, systemBase, parked)
	if err != nil {
		return err
	}
	waiting := slices.DeleteFunc(slices.Clone(fresh), func(p Parked) bool { return !p.waits })
	if err := w.parkWithinAllowance(ctx, src, systemBase, slices.DeleteFunc(fresh, func(p Parked) bool { return p.waits })); err != nil || len(waiting) == 0 {
		return err
	}
	usage := &w.Meter(src).waiting
	if _, err := w.storeParked(ctx, src, systemBase, waiting, usage); err != nil {
		return err
	}
	if w.usedBytes(ctx, src, systemBase, usage, isWaiting) > allowanceOf(src) {
		// A tenth more is freed, so that the next request need not do it again.
		return w.expireWaiting(ctx, src, systemBase, allowanceOf(src)*9/10)
	}
	return nil
}

// allowanceOf returns the option parked_mib in bytes.
func allowanceOf(src *catalog.Source) int64 {
	return int64(intOption(src, optionParked, defaultParkedMiB)) << 20
}

// parkWithinAllowance parks messages that do not wait for their contacts.
func (w *Writer) parkWithinAllowance(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, fresh []Parked) error {
	if len(fresh) == 0 {
		return nil
	}
	meter := w.Meter(src)
	if w.usedBytes(ctx, src, systemBase, &meter.parked, "NOT ("+isWaiting+")") >= allowanceOf(src) {
		full := diag.New(diag.Unavailable, diag.Span{},
			"the parked messages take the %d MiB of the option %s, and no more are parked until DROP PARKED", allowanceOf(src)>>20, optionParked)
		// Kafka keeps its records, so the consumer can wait until there is space.
		if src.Kind == catalog.Kafka {
			return full
		}
		// A failed request would hold up its good messages too. So these dead letters are lost, and counted as that.
		meter.note(full, &meter.counts.Lost, len(fresh))
		return nil
	}
	stored, err := w.storeParked(ctx, src, systemBase, fresh, &meter.parked)
	meter.add(Counts{Parked: stored})
	return err
}

// storeParked writes messages to the system base, and returns how many were new there.
func (w *Writer) storeParked(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, fresh []Parked, u *usage) (uint64, error) {
	var total int64
	part := &change.Track{Event: eventParked}
	now := w.node.Clock(systemBase)
	var rows change.Rows
	for _, p := range fresh {
		key := p.storageKey(src)
		part.IDs.AppendString(key.contact)
		part.Times = append(part.Times, cmp.Or(p.At, now))
		part.EventIDs = append(part.EventIDs, key.id)
		reason := withQuestion(truncate(p.Reason, maxReasonBytes), p.Question)
		// Hide write keys before truncating, or a key that is cut in two would not be recognised.
		message := truncate(withoutKeys(p.Message), p.maxBytes())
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
	u.add(total)
	return done.Events, err
}

// maxBytes returns how much of the message is kept.
func (p *Parked) maxBytes() int {
	if p.waits {
		return maxWaitingBytes
	}
	return maxParkedBytes
}

// questionMark separates a stored reason from its question, which is JSON. It is stored, and must not change.
const questionMark = "\x1e"

// withQuestion returns a reason as it is stored. The rows of a question are those of a request, and mean nothing later.
func withQuestion(reason string, q *diag.Question) string {
	reason = strings.ReplaceAll(reason, questionMark, "\uFFFD")
	if q == nil {
		return reason
	}
	text, _ := json.Marshal(diag.Question{Code: q.Code, Columns: q.Columns, Answers: q.Answers}) // cannot fail for these types
	return reason + questionMark + string(text)
}

// cutQuestion reverses withQuestion.
func cutQuestion(stored string) (reason string, q *diag.Question) {
	reason, text, found := strings.Cut(stored, questionMark)
	if !found || json.Unmarshal([]byte(text), &q) != nil {
		return stored, nil
	}
	return reason, q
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
	text := strconv.FormatUint(src.ID, 10) + "/" + cmp.Or(p.Key, p.Message, p.Reason)
	if p.waits { // it may be parked again for another reason, before it is removed
		text = p.Contact + "/" + text
	}
	key := parkedKey{p.Contact, scalar.HashKey(text)}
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

// usage is a node's estimate of the size of some of a source's parked messages: what it has last measured, plus what it has parked since.
type usage struct {
	bytes      atomic.Int64
	measuredAt atomic.Int64 // ms; 0 if the next write must measure
}

func (u *usage) add(bytes int64) { u.bytes.Add(bytes) }

// usedBytes estimates the size of a source's parked messages that match a condition. If the query fails, it returns the last estimate.
func (w *Writer) usedBytes(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, u *usage, where string) int64 {
	known, last, now := u.bytes.Load(), u.measuredAt.Load(), w.Now()
	if max(now-last, last-now) < measureParkedEvery.Milliseconds() {
		return known
	}
	isOurTurn := u.measuredAt.CompareAndSwap(last, now)
	if !isOurTurn {
		return known
	}
	// The query reads all groups. One that is down must not use up the time of a request that writes to others.
	ctx, cancel := context.WithTimeout(ctx, Patience/2)
	defer cancel()
	rows, err := w.query(ctx, systemBase, "SELECT sum(bytes) FROM parked WHERE source = $1 AND "+where, intValue(src.ID))
	if err != nil {
		return known
	}
	// Correct the estimate by the difference, which keeps what other requests have added meanwhile.
	u.add(rows[0][0].I - known)
	return rows[0][0].I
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
		p := Parked{At: r[0].I, Contact: strings.TrimPrefix(r[1].S, noContact), Message: r[3].S}
		p.Reason, p.Question = cutQuestion(r[2].S)
		if awaitedValue(p.Reason) != "" {
			p.Contact = ""
		}
		return each(p)
	})
}

// CountParked returns how many parked messages the sources of a base have, by their ids.
func (w *Writer) CountParked(ctx context.Context, base schema.BaseID) (map[uint64]int64, error) {
	return w.countParked(ctx, base, "TRUE")
}

// CountWaiting is CountParked for the records that wait for their contacts.
func (w *Writer) CountWaiting(ctx context.Context, base schema.BaseID) (map[uint64]int64, error) {
	return w.countParked(ctx, base, isWaiting)
}

func (w *Writer) countParked(ctx context.Context, base schema.BaseID, where string) (map[uint64]int64, error) {
	counts := map[uint64]int64{}
	systemBase := w.systemBaseOf(base)
	if systemBase == nil {
		return counts, nil
	}
	rows, err := w.query(ctx, systemBase, "SELECT source, count(*) FROM parked WHERE "+where+" GROUP BY source")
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
	w.Meter(src).parked.measuredAt.Store(0)
	w.Meter(src).waiting.measuredAt.Store(0)
	return done.Removed, err
}
