package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The write path for webhook and Kafka sources. Their JSON records go through a mapping, the column list of the source, which is run by the
// importer of COPY. A record that the mapping rejects is parked: it is kept as a dead letter, and the others are written.

// Block is a batch of records for a source with a mapping: a webhook or a Kafka topic.
type Block struct {
	Records   [][]byte // one JSON object each; a missing key leaves its attribute unchanged
	Sent      [][]byte // optional: each record with the envelope that it came in, which is what gets parked
	Times     []int64  // optional: when each record was made, by its sender's clock, ms; 0 if unknown
	Positions []int64  // optional: the change.Position of each record
	Keys      [][]byte // optional: Spec.KeyRecord of each record; an object is then removed from its previous contact
	Columns   []string // for deletions: the columns of the upstream table, if known
	Parked    []Parked // the messages that could not be decoded into a record
	Skipped   int      // how many messages the decoder has skipped because of the source's options
	// As, unless zero, is the block's idempotency key. A retry must have the same records in the same order, the same Clock and the same
	// cuts (see Ready).
	As    node.Batch
	Clock int64 // the time of events that have none, and what now() is in the mapping, ms
	// Ready, unless nil, is called after the records are mapped and before any is written or parked. Its error aborts the write. cuts is a
	// digest of which records go into which Raft command. It is 0 if that cannot differ in a retry: each group takes its rows in one
	// command, and each row names its own contact.
	Ready func(cuts uint64) error
	// Resending is nil unless these are parked records that are sent again.
	Resending *Resending
}

// asSent returns a record as it was received, with its envelope.
func (b *Block) asSent(record int) []byte {
	if b.Sent != nil {
		return b.Sent[record]
	}
	return b.Records[record]
}

// WriteRecords applies the source's mapping to records, as COPY would, and writes the rows. Records that do not fit are parked. All are
// durable when it returns nil. After an error some may be stored or parked.
func (w *Writer) WriteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	w.writes.add(src, 1)
	defer w.writes.add(src, -1)
	m, err := w.writeBlock(ctx, src, &b)
	if err == nil {
		err = w.resendAwaiting(ctx, src, m.awaited)
	}
	if err == nil {
		m.reportCounts()
	}
	return err
}

// writeBlock returns the mapping with which it has written a block.
func (w *Writer) writeBlock(ctx context.Context, src *catalog.Source, b *Block) (*mapping, error) {
	ctx = w.Resolving(ctx, src)
	for {
		m, err := w.newMapping(src, b)
		if err != nil {
			return nil, err
		}
		// Mapping may change the schema, which makes the parts built before stale. No row is written until the whole block is mapped,
		// so it is safe to start again under the new schema.
		err = m.mapAndWrite(ctx)
		// The parts point into the readers' buffers, so those are released only after the write.
		m.release()
		if !errors.Is(err, errRewritten) && (err != nil || !m.stale) {
			return m, err
		}
	}
}

// mapping is one attempt to convert a block into the parts of a change, all for the same version of the schema.
type mapping struct {
	*Writer
	src   *catalog.Source
	spec  *Spec
	block *Block

	sch       *schema.Schema
	parts     []mappedPart
	checked   bool        // the mapping is known to fit the schema
	stale     bool        // the schema has changed after some of the parts were built
	rejected  []rejection // the rows to be parked
	unmatched []row       // the rows for which BY finds no contact
	refusers  []refuser   // those of rejected whose opt-outs count
	created   newContacts
	parked    []Parked
	counts    Counts   // reported to the meter once the block is written, so that a retry does not count twice
	releases  []func() // close the readers whose memory the parts use

	corrections []change.Part // of orders and charges; they are written after parts, as they are
	awaited     []string      // the reasons of the parked records that may now be stored
}

// mappedPart is a part of a change with the origin of its rows: row i of the part was made from rows[i].
type mappedPart struct {
	change.Part
	rows    []row
	records [][]byte // what row.record indexes
}

// rejection is a row with the reason for parking it.
type rejection struct {
	row
	reason   string
	question *diag.Question // nil unless an answer would let the row be stored
	awaited  string         // the value of BY, if the row waits for its contact; it has no reason then
}

func (w *Writer) newMapping(src *catalog.Source, b *Block) (*mapping, error) {
	sch, _, err := w.schemasOf(src)
	// A mapping from before a rename would create the old name again. The schema is read last, so that it is not the older of the two.
	for now := w.rewritten(src); now != nil && err == nil; now = w.rewritten(src) {
		src = now
		sch, _, err = w.schemasOf(src)
	}
	if err != nil {
		return nil, err
	}
	spec, err := SpecOf(src)
	if err != nil {
		return nil, err
	}
	return &mapping{Writer: w, src: src, spec: spec, block: b, sch: sch, parked: slices.Clone(b.Parked)}, nil
}

func (m *mapping) reject(r row, reason string) { m.refuse(rejection{row: r, reason: reason}) }

func (m *mapping) refuse(r rejection) { m.rejected = append(m.rejected, r) }

func (m *mapping) release() {
	for _, done := range m.releases {
		done()
	}
}

// reportCounts adds a block to the source's counters, once it is written.
func (m *mapping) reportCounts() {
	meter := m.Meter(m.src)
	if m.block.Resending == nil || !m.block.Resending.isAutomatic {
		meter.Receive(len(m.block.Records) + len(m.block.Parked) + m.block.Skipped)
	}
	m.counts.Skipped += uint64(m.block.Skipped)
	meter.add(m.counts)
}

// write stores the mapped parts, and parks the rejected rows.
func (m *mapping) write(ctx context.Context) error {
	m.prependNewContacts()
	needsContacts, err := m.requireContacts(ctx)
	if err != nil {
		return err
	}
	if err := m.keepOwners(ctx); err != nil {
		return err
	}
	// Redirect first: the following steps depend on the final contact of each row.
	if err := m.followMerges(ctx); err != nil {
		return err
	}
	var parts []change.Part
	for _, p := range m.parts {
		m.keepTimes(p)
		m.attachRecordInfo(p)
		identity.KeepMergedValues(m.sch, p.Part, func(i int) *identity.Merge { return p.rows[i].merge })
		parts = append(parts, p.Part)
	}
	parts = append(parts, m.corrections...)
	moved, err := m.leaveFormerOwners(ctx)
	if err != nil {
		return err
	}
	if moved != nil {
		m.markObjectDeletion(m.src, moved)
		parts = append(parts, moved)
	}
	// The change is complete and none of it is written. Kafka logs its intent here, so that it can replay the block after a crash.
	if m.block.Ready != nil {
		cuts, err := m.cutsDigest(parts)
		if err == nil {
			err = m.block.Ready(cuts)
		}
		if err != nil || len(parts)+len(m.parked) == 0 {
			return err
		}
	}
	return m.deliver(ctx, m.src, delivery{
		sch: m.sch, parts: parts, parked: m.parked, batch: m.block.As, resending: m.block.Resending, needsContacts: needsContacts,
		parkedAt: m.parkedAt,
	})
}

// parkedAt is delivery.parkedAt.
func (m *mapping) parkedAt(part, row int, why rejection) Parked {
	why.row = m.parts[part].rows[row]
	contact := string(m.parts[part].Part.(*change.Track).Contact(row))
	if why.provided != nil {
		message := string(m.block.asSent(why.provided.message.record))
		return Parked{Contact: contact, Reason: why.reason, Question: why.question, Message: message, Earliest: why.time}
	}
	p := m.parkedOf(why, contact)
	p.Earliest = cmp.Or(p.Earliest, Untimed) // the shard has checked the tombstone
	return p
}

// cutsDigest computes the argument of Block.Ready. Raft groups deduplicate a retry command by command, which is correct only if each
// command has the same rows again. The digest covers all that could move a row into another command. Its lowest bit is set, so that it is
// never 0. Kafka sources store it, so the formula must not change.
func (m *mapping) cutsDigest(parts []change.Part) (uint64, error) {
	cuts, err := node.Cuts(m.sch, &change.Change{Parts: parts})
	// A row whose contact was looked up may belong to another contact, and so to another group, in a retry.
	if found := m.foundContacts(); found != nil {
		return xxh3.HashString(fmt.Sprint(cuts, found)) | 1, err
	}
	if cuts == nil {
		return 0, err
	}
	// Some group gets several commands. A retry that rejects other rows would shift the rest between them.
	leftOut := make([]int, len(m.rejected))
	for i, r := range m.rejected {
		leftOut[i] = r.record + r.element*len(m.block.Records)
	}
	slices.Sort(leftOut)
	// So would a WHERE that passes other rows, because a list that it reads has changed.
	if m.spec.where != nil {
		taken := map[int]int{}
		for _, p := range m.parts {
			for _, r := range p.rows {
				taken[r.record] += 1 + r.element
			}
		}
		return xxh3.HashString(fmt.Sprint(cuts, leftOut, taken)) | 1, nil
	}
	return xxh3.HashString(fmt.Sprint(cuts, leftOut)) | 1, nil
}

// wholeRows returns one row for each record, before the option each splits them.
func (m *mapping) wholeRows() []row {
	rows := make([]row, len(m.block.Records))
	for i := range rows {
		rows[i].record = i
		if m.block.Times != nil {
			rows[i].time = m.block.Times[i]
		}
		if m.block.Positions != nil {
			rows[i].position = m.block.Positions[i]
		}
		if m.block.Resending != nil {
			rows[i].time = m.block.Resending.madeAt[string(m.block.asSent(i))]
			rows[i].position = m.block.Resending.positionOf[string(m.block.asSent(i))]
		}
		// Events and objects are stored in the order in which they come. With the option time, the user has chosen another order.
		if m.src.Target != bind.ContactsTable || m.spec.time != nil {
			rows[i].position = 0
		}
	}
	return rows
}

// mapAndWrite writes the block, unless mapping it has made m stale.
func (m *mapping) mapAndWrite(ctx context.Context) error {
	// A parked message needs its contact, or an erasure would not find it.
	if err := m.findParkedContacts(ctx, m.parked); err != nil {
		return err
	}
	if m.spec.provider != nil {
		return m.writePreset(ctx)
	}
	if err := m.mapRows(ctx); err != nil || m.stale {
		return err
	}
	if err := m.write(ctx); err != nil {
		return err
	}
	return m.keepOptOuts(ctx)
}

// mapRows applies the mapping m.spec to the block.
func (m *mapping) mapRows(ctx context.Context) error {
	rows, err := m.selectRows(ctx)
	if err != nil {
		return err
	}
	err = m.inBatches(rows, func(subset []row) error { return m.mapBatch(ctx, subset, len(subset) == len(rows)) }, m.refuse)
	if err == nil && !m.stale {
		err = m.restrictRows(ctx)
	}
	if err != nil {
		return err
	}
	return m.parkRejected(ctx)
}

// selectRows returns the rows to be mapped. It applies WHERE, the options each and time, and BY. These come before the mapping, so that the
// rows which they drop add no columns to the schema.
func (m *mapping) selectRows(ctx context.Context) (rows []row, err error) {
	for _, r := range m.wholeRows() {
		if isObject(m.block.Records[r.record]) {
			rows = append(rows, r)
		} else {
			m.reject(r, "the record is no JSON object")
		}
	}
	// A WHERE that reads no element runs before the split: the records that it skips need not have the array, and would be parked for that.
	readsElements := slices.ContainsFunc(keysIn(m.spec.where), m.spec.isOfElement)
	if m.spec.where != nil && !readsElements {
		rows, err = m.filter(ctx, m.spec.where, rows)
	}
	if m.spec.each != "" {
		rows = m.split(rows)
	}
	if readsElements {
		rows, err = m.filter(ctx, m.spec.where, rows)
	}
	if m.spec.time != nil && err == nil {
		rows, err = m.applyTimeOption(ctx, rows)
	}
	if err != nil {
		return nil, err
	}
	return m.findContacts(ctx, rows)
}

// maxBatchBytes bounds the JSON of the rows that are read at once.
const maxBatchBytes = 16 << 20

// inBatches calls attempt for batches of rows, in order. COPY refuses a whole batch for some faults, such as a column that a strict base
// lacks. Such a batch is bisected until the guilty rows stand alone, and those are passed to refuse. So one bad record does not cost its
// neighbours. attempt must keep nothing of a batch that fails.
func (m *mapping) inBatches(rows []row, attempt func([]row) error, refuse func(rejection)) error {
	if len(rows) == 0 {
		return nil
	}
	if len(rows) == 1 || len(rows) <= tabular.BatchRows && m.sizeOf(rows) <= maxBatchBytes {
		err := attempt(rows)
		reason := dataErrorReason(err)
		// Success, or a failure of the server, for which no row may be parked.
		if reason == "" {
			return err
		}
		// If the mapping itself is broken, bisecting would park every record.
		if err := m.checkMappingOnce(); err != nil {
			return err
		}
		if len(rows) == 1 {
			refuse(rejection{row: rows[0], reason: reason, question: questionOf(err)})
			return nil
		}
	}
	if err := m.inBatches(rows[:len(rows)/2], attempt, refuse); err != nil {
		return err
	}
	return m.inBatches(rows[len(rows)/2:], attempt, refuse)
}

// sizeOf returns the length of some rows as NDJSON.
func (m *mapping) sizeOf(rows []row) (size int) {
	for i := range rows {
		size += rows[i].size(m.block.Records[rows[i].record]) + len("\n")
	}
	return size
}

// checkMappingOnce fails if the mapping no longer fits the schema, for example because a list that it reads was dropped. That is reported
// as a failure of the server, so the sender keeps its records until an operator has repaired the source.
func (m *mapping) checkMappingOnce() error {
	if m.checked {
		return nil
	}
	m.checked = true
	if reason := dataErrorReason(m.spec.check(m.sch, m.bindOptions(m.sch))); reason != "" {
		return noLongerFits(reason)
	}
	return nil
}

func noLongerFits(reason string) error {
	return permanentError{diag.New(diag.Unavailable, diag.Span{}, "the list of the source no longer fits the base: %s", reason)}
}

// mapBatch maps rows into one part. only says that these are all the rows for the target.
func (m *mapping) mapBatch(ctx context.Context, rows []row, only bool) error {
	batch, done, err := m.read(m.spec.stmt, rows)
	if err != nil {
		return err
	}
	im := m.importOf(m.spec.stmt, resolvedFinder(rows, batch))
	res, err := im.Map(ctx, batch)
	if err != nil {
		done()
		return err
	}
	for _, r := range res.Rejected {
		m.refuse(rejection{row: rows[r.Row-1], reason: r.Reason, question: r.Question})
	}
	var part mappedPart
	if res.Part != nil {
		m.counts.Rounded += uint64(res.Rounded)
		m.noteAbsentNulls(rows, batch)
		part = m.finishPart(res, batch, im.Plan(), rows)
	}
	switch {
	case len(part.rows) == 0:
		done()
	case only:
		m.parts = append(m.parts, part)
		m.releases = append(m.releases, done)
	default:
		// Bisection may make thousands of batches. Copy the part, so that its reader need not stay open.
		defer done()
		own, err := change.Decode(change.Encode(nil, &change.Change{Parts: []change.Part{part.Part}}))
		if err != nil {
			return err
		}
		m.parts = append(m.parts, mappedPart{own.Parts[0], part.rows, part.records})
	}
	return nil
}

// finishPart makes the event ids of array elements distinct, and rejects the rows that would lose data silently (dataloss.go).
func (m *mapping) finishPart(res ingest.Result, batch *tabular.Batch, p *write.MappingPlan, rows []row) mappedPart {
	accepted := acceptedRows(batch, res.Rejected)
	if events, ok := res.Part.(*change.Track); ok && m.spec.each != "" {
		elements := ingest.Elements{Batch: batch, Array: m.spec.each, Position: func(i int) int { return rows[batch.Row[i]-1].element }}
		elements.Distinguish(events.EventIDs, p, func(row int) int { return accepted[row] })
	}
	if events, ok := res.Part.(*change.Track); ok {
		events.IDCheck = p.IDCheck
	}
	losses := m.spec.silentLosses(res.Part, batch, p, accepted)
	part := mappedPart{res.Part, make([]row, 0, len(accepted)), m.block.Records}
	kept := make([]uint32, 0, len(accepted))
	for k, i := range accepted {
		r := rows[batch.Row[i]-1]
		if reason := losses[i]; reason != "" {
			m.reject(r, reason)
			continue
		}
		part.rows = append(part.rows, r)
		kept = append(kept, uint32(k))
	}
	if len(kept) > 0 && len(kept) < len(accepted) {
		part.Part = change.Pick(res.Part, kept)
	}
	if events, ok := part.Part.(*change.Track); ok && len(kept) > 0 && m.identifiesByRecord(p) {
		m.identifyByRecord(events, p.Event, part.rows)
	}
	return part
}

// read parses rows as NDJSON into one batch, which has a row or an error for each. On success the caller must call done.
func (m *mapping) read(stmt *ast.CopyFrom, rows []row) (_ *tabular.Batch, done func(), err error) {
	lines := make([]byte, 0, m.sizeOf(rows))
	for i := range rows {
		lines = append(rows[i].appendTo(lines, m.block.Records[rows[i].record]), '\n')
	}
	opt := tabular.Options{Format: tabular.NDJSON, Dialect: m.spec.dialect, Keys: keysOf(stmt), KeysMayLack: true, Unhashed: true}
	if !takesAll(stmt) {
		opt.Only = opt.Keys
	}
	r, closeReader, err := m.cfg.Intake.ReadRows(bytes.NewReader(lines), opt)
	if err != nil {
		return nil, nil, unreadable(err)
	}
	done = func() {
		_, _ = r.Next() // a reader recycles its buffer only once it has seen the end
		closeReader()
	}
	batch, err := r.Next()
	// Results are matched to rows by their line numbers, so each row must have been exactly one line.
	if err == nil && batch.Source != len(rows) {
		err = errors.New("a record is not one JSON object")
	}
	if err != nil {
		done()
		return nil, nil, unreadable(err)
	}
	return batch, done, nil
}

// unreadable classifies an error of a reader. A diag.Error, such as a lack of memory, is the server's and must not get records parked. Any
// other error is blamed on the records.
func unreadable(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return diag.New(diag.Unavailable, diag.Span{}, "%s", known.Msg)
	}
	return intake.Unreadable(err)
}

// appendLine appends JSON as one line, with spaces in place of its line breaks.
func appendLine(dst, record []byte) []byte {
	dst = append(dst, record...)
	if line := dst[len(dst)-len(record):]; bytes.IndexByte(line, '\n') >= 0 || bytes.IndexByte(line, '\r') >= 0 {
		for i, c := range line {
			if c == '\n' || c == '\r' {
				line[i] = ' '
			}
		}
	}
	return dst
}

func (m *mapping) importOf(stmt *ast.CopyFrom, find ingest.Find) *ingest.Import {
	cfg := ingest.Config{Stmt: stmt, Dialect: m.spec.dialect, Skips: true, Rounds: true, Fit: m.fitFields, Find: find, Options: m.bindOptions}
	if len(m.spec.origin) > 0 {
		cfg.OnlyNamed = isOfOrigin
	}
	return ingest.NewImport(cfg, withKeepKinds(m.sch))
}

func (m *mapping) bindOptions(sch *schema.Schema) bind.Options {
	return bind.Options{Clock: m.block.Clock, Tables: m.node.Tables(sch)}
}

// fitFields evolves the schema when the importer needs new columns or wider types.
func (m *mapping) fitFields(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	// Claim before creating, so that several nodes cannot exceed the source's budget together.
	if err := m.claimAll(ctx, m.src, m.sch, m.spec.stmt.Target.Name, fields); err != nil {
		return nil, err
	}
	sch, err := m.fit(ctx, m.src, m.sch, m.spec.stmt.Target.Name, fields, givesIDs(m.spec.stmt))
	if err != nil {
		return nil, err
	}
	m.Meter(m.src).countWidened(m.sch, sch, m.spec.stmt.Target.Name, fields)
	m.stale = m.stale || len(m.parts) > 0 && sch.Version != m.sch.Version
	m.sch = sch
	return withKeepKinds(sch), nil
}

// parkRejected adds the rejected rows to m.parked. Each gets its contact, if the mapping finds one, so that an erasure reaches it.
func (m *mapping) parkRejected(ctx context.Context) error {
	rows := make([]row, len(m.rejected))
	for i, r := range m.rejected {
		rows[i] = r.row
	}
	whose, err := m.evaluate(ctx, m.spec.contactCopy(), rows)
	if err != nil {
		return err
	}
	m.noteRefusers(whose)
	contacts := contactsIn(whose, rows)
	made, err := m.timesOfWaiting(ctx)
	if err != nil {
		return err
	}
	for i, r := range m.rejected {
		if i > 0 && contacts[i] == contacts[i-1] && r.awaited == m.rejected[i-1].awaited && m.sameMessage(r.row, rows[i-1]) {
			continue
		}
		p := m.parkedOf(r, contacts[i])
		if r.awaited != "" {
			p.Earliest = made[i]
		}
		m.parked = append(m.parked, p)
	}
	return nil
}

// parkedOf returns a rejected row in the form in which it is parked.
func (m *mapping) parkedOf(r rejection, contact string) Parked {
	p := Parked{Contact: contact, Reason: r.reason, Question: r.question, Message: r.alone(m.block.Records[r.record]), Earliest: r.time, position: r.position}
	// Park the whole message if it has an envelope. A resend needs it too, since it recognises its failures by their text.
	if m.block.Sent != nil || m.block.Resending != nil {
		p.Message = string(m.block.asSent(r.record))
	}
	place := r.record + r.element*len(m.block.Records)
	if r.awaited != "" {
		m.waitFor(r.awaited, &p)
	}
	// Where nothing tells a retry, an equal record that waits is another one, as it would be if its contact existed: off, on, off.
	if p.waits && !m.recognisesRetries() {
		p.Key = fmt.Sprintf("%d/%d/%s", m.block.Clock, place, p.Message)
	}
	if m.src.Kind == catalog.Kafka {
		p.Reason = withOrderOfRow(p.Reason, cmp.Or(r.time, m.block.Clock), r.position)
	}
	// Two equal records of a topic are two messages. So they are deduplicated by their position, and not by their text.
	if m.block.As != (node.Batch{}) {
		p.Key = fmt.Sprintf("%x/%d/%d", m.block.As.Producer, m.block.As.Seq, place)
	}
	return p
}

// recognisesRetries says whether storing a record twice has the same result as storing it once, whatever came between.
func (m *mapping) recognisesRetries() bool {
	ev, isEvents := m.sch.Event(m.src.Target)
	if isEvents && !ev.Object {
		return ev.IDProp != 0 || givesIDs(m.spec.stmt)
	}
	return m.spec.time != nil
}

// timesOfWaiting returns when each rejected row that waits was made, by its index. One that says only when it arrived has 0.
func (m *mapping) timesOfWaiting(ctx context.Context) (map[int]int64, error) {
	var indexes []int
	var rows []row
	for i, r := range m.rejected {
		if r.awaited != "" {
			indexes = append(indexes, i)
			rows = append(rows, r.row)
		}
	}
	times, err := m.timesOf(ctx, rows)
	made := map[int]int64{}
	for k, at := range times {
		if at != m.block.Clock {
			made[indexes[k]] = at
		}
	}
	return made, err
}

// sameMessage says whether two rows come from the same received message. The option each makes several rows of one, which is parked once.
func (m *mapping) sameMessage(a, b row) bool {
	return m.block.Sent != nil && &m.block.Sent[a.record][0] == &m.block.Sent[b.record][0]
}

// findParkedContacts sets the contact of the messages that the decoder has parked, where the mapping can find one in their text.
func (m *mapping) findParkedContacts(ctx context.Context, parked []Parked) error {
	messages := make([][]byte, len(parked))
	for i := range parked {
		messages[i] = []byte(parked[i].Message)
	}
	other, rows := m.forRecords(messages)
	contacts, err := other.contactsOf(ctx, rows)
	for i, contact := range contacts {
		parked[i].Contact = cmp.Or(parked[i].Contact, contact)
	}
	return err
}
