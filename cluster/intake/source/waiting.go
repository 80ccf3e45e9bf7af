package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A record for which BY finds no contact waits: it is parked, and the upkeep stores it once a contact has its value.
//
//   - It is parked under the id that has the tombstone of its value. So deleting whoever has the value deletes the record, and a record
//     from before that deletion is not parked.
//   - Its reason names the value, and is all that tells it from other parked messages.
//   - Waiting records have their own allowance, so a provider that reports on many strangers crowds out no other parked message. When it
//     is used up, the oldest expire.
//   - It leaves that allowance as soon as it has a contact. If it still cannot be stored, it is parked again under the contact.

// The parts of the reason of a waiting record, before and after the name of the attribute. The quoted value follows. They are stored, and
// must not change.
const (
	waitingPrefix = "no contact has the "
	waitingInfix  = " of the record, which is "
)

// isWaiting is the condition for the waiting records among parked messages.
const isWaiting = "reason LIKE '" + waitingPrefix + "%" + waitingInfix + `"%'`

const (
	// maxAwaitedBytes bounds a quoted value, so that no reason is truncated within it.
	maxAwaitedBytes = 512
	// maxWaitingBytes is the length up to which a waiting record is kept whole.
	maxWaitingBytes = schema.MaxTextBytes - len(truncationMark) - 16
	// keepWaiting ends before the system base would drop a record without counting it.
	keepWaiting = catalog.KeepParked - 10*time.Minute
	// valuesPerRound is how many values may be looked up in each round of the upkeep, on average.
	valuesPerRound = 5000
)

// awaitedValue returns the folded value that a reason waits for, or "".
func awaitedValue(reason string) string {
	_, rest, _ := strings.Cut(reason, waitingInfix)
	quoted, err := strconv.QuotedPrefix(rest)
	if err != nil || !strings.HasPrefix(reason, waitingPrefix) {
		return ""
	}
	value, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
	return value
}

// mayHaveWaiting says whether a source parks records until their contacts appear.
func mayHaveWaiting(src *catalog.Source) bool {
	return src.FindsBy != "" && unmatchedOf(&src.SourceDefinition) != unmatchedSkip
}

// waitFor turns a message that is about to be parked into one that waits for a contact with a value.
func (m *mapping) waitFor(value string, p *Parked) {
	value = finder.Folded(value)
	p.Contact = identity.AddressOf(m.sch, value).Tombstone()
	if m.src.FindsBy == "id" {
		p.Contact = value
	}
	p.Reason = waitingPrefix + phrase.Name(m.src.FindsBy)
	quoted := strconv.Quote(value)
	if len(quoted) > maxAwaitedBytes || len(p.Message) > maxWaitingBytes || !ValidID(p.Contact) {
		p.Reason += " of the record, and it is too long to wait for one"
		return
	}
	p.waits = true
	p.Reason += waitingInfix + quoted
	switch {
	case readsObjectsOfTopic(m.src, m.sch):
		p.Reason += "; write the row to the topic again when one does"
	case m.src.CreatesByAddress():
		p.Reason += "; it is older than an erasure whose address is unknown, so it creates no contact, and is stored when one has this address"
	default:
		p.Reason += "; it is stored when one does"
	}
}

// dropWaitingOfErased removes the waiting records that are not newer than the deletion of a contact with their value. One without a time
// may be a retry, so an erasure drops it too.
func (w *Writer) dropWaitingOfErased(ctx context.Context, src *catalog.Source, base *schema.Schema, parked []Parked) (kept []Parked, _ error) {
	var ids []string
	for _, p := range parked {
		if p.waits {
			ids = append(ids, p.Contact)
		}
	}
	deletions, err := w.node.Deletions(ctx, base, ids)
	if err != nil {
		return nil, err
	}
	for _, p := range parked {
		d, deleted := deletions[p.Contact]
		if p.waits && deleted && (p.Earliest == 0 && d.Lasting || p.Earliest != 0 && p.Earliest <= d.At) {
			w.Meter(src).add(Counts{Erased: 1})
			continue
		}
		if p.waits {
			p.Earliest = Untimed
		}
		kept = append(kept, p)
	}
	return kept, nil
}

// expireWaiting removes the oldest waiting records of a source: those that have waited for keepWaiting, and those that exceed room bytes.
func (w *Writer) expireWaiting(ctx context.Context, src *catalog.Source, systemBase *schema.Schema, room int64) error {
	oldest := w.node.Clock(systemBase) - keepWaiting.Milliseconds()
	var expired []schema.Value
	const text = "SELECT event_id, bytes, time FROM parked WHERE source = $1 AND " + isWaiting + " ORDER BY time DESC"
	err := systembase.QueryEach(ctx, w.node, systemBase, text, []schema.Value{intValue(src.ID)}, func(r []schema.Value) error {
		room -= r[1].I
		if room < 0 || r[2].I <= oldest {
			expired = append(expired, schema.Value{Kind: schema.KindKey, I: r[0].I})
		}
		return nil
	})
	if err != nil {
		return err
	}
	for page := range slices.Chunk(expired, idsPerScan) {
		removed, err := w.dropParked(ctx, src, systemBase, isWaiting+" AND event_id IN "+systembase.Placeholders(0, len(page)), page)
		w.Meter(src).add(Counts{Expired: removed})
		if err != nil {
			return err
		}
	}
	return nil
}

// tendWaiting stores the waiting records of a base whose contacts have appeared, and says whether any may be left. A source with many is
// looked at less often, unless all is set.
func (w *Writer) tendWaiting(ctx context.Context, base, systemBase *schema.Schema, all bool) (waits bool, failed error) {
	for _, src := range w.node.Catalog().Sources(base.Base) {
		if src.FindsBy == "" || src.Paused { // one that skips by now may still have some
			continue
		}
		meter := w.Meter(src)
		if !all && w.Now() < meter.nextSearch.Load() {
			waits = true
			continue
		}
		values, err := w.storeAppeared(ctx, src, base, systemBase)
		meter.nextSearch.Store(w.Now() + int64(values/valuesPerRound)*upkeepEvery.Milliseconds())
		waits = waits || values > 0
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("store the waiting records of the source %q: %w", src.Name, err))
		}
	}
	return waits, failed
}

// storeAppeared is tendWaiting for one source. It returns how many values were awaited.
func (w *Writer) storeAppeared(ctx context.Context, src *catalog.Source, base, systemBase *schema.Schema) (int, error) {
	const text = "SELECT contact, min(reason), min(time) FROM parked WHERE source = $1 AND " + isWaiting + " GROUP BY contact"
	rows, err := w.query(ctx, systemBase, text, intValue(src.ID))
	if err != nil || len(rows) == 0 {
		return 0, err
	}
	m := &mapping{Writer: w, src: src, sch: base}
	for page := range slices.Chunk(rows, idsPerScan) {
		if err := m.resendIfFound(ctx, page); err != nil {
			return len(rows), err
		}
	}
	oldest := w.node.Clock(systemBase) - keepWaiting.Milliseconds()
	if slices.ContainsFunc(rows, func(r []schema.Value) bool { return r[2].I <= oldest }) {
		err = w.expireWaiting(ctx, src, systemBase, allowanceOf(src))
	}
	return len(rows), err
}

// resendIfFound sends the records again whose values a contact has. Each row has the id under which some are parked, and their reason.
func (m *mapping) resendIfFound(ctx context.Context, rows [][]schema.Value) error {
	if readsObjectsOfTopic(m.src, m.sch) {
		return nil
	}
	values := make([]string, len(rows))
	for i, r := range rows {
		values[i] = awaitedValue(r[1].S)
	}
	holders, err := m.holdersOf(ctx, values)
	var found []schema.Value
	for i, h := range holders {
		if h.id != "" {
			found = append(found, textValue(rows[i][0].S))
		}
	}
	if err != nil || len(found) == 0 {
		return err
	}
	send := func(ctx context.Context, w *Writer, src *catalog.Source, messages []string, as *Resending) error {
		as.isAutomatic = true
		return w.cfg.Resend(ctx, w, src, messages, as)
	}
	end, err := m.awaitResendTurn(ctx, m.src)
	if err != nil {
		return err
	}
	defer end()
	_, err = m.resendWhere(ctx, m.src, send, isWaiting+" AND contact IN "+systembase.Placeholders(1, len(found)), found)
	return err
}

// dropWaitingFor removes the waiting records of some values, whose upstream rows were deleted.
func (m *mapping) dropWaitingFor(ctx context.Context, deletions []rejection) error {
	_, systemBase, err := m.schemasOf(m.src)
	if err != nil {
		return err
	}
	for page := range slices.Chunk(deletions, idsPerScan) {
		values := []schema.Value{intValue(m.src.ID)}
		for _, r := range page {
			var p Parked
			m.waitFor(r.awaited, &p)
			values = append(values, textValue(p.Contact))
		}
		where := fmt.Sprintf("source = $1 AND %s AND contact IN %s", isWaiting, systembase.Placeholders(1, len(page)))
		if _, err := m.dropParked(ctx, m.src, systemBase, where, values); err != nil {
			return err
		}
	}
	return nil
}
