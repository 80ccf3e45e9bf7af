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

// Block is records of a source with a target, which are written together.
type Block struct {
	Records [][]byte // a JSON object each; a key that one lacks leaves an attribute as it is
	Sent    [][]byte // unless nil, what is parked for each record: the envelope that it came in
	Times   []int64  // unless nil, when each record was made by its sender's clock, ms; 0 if that is not known
	Keys    [][]byte // unless nil, Spec.KeyRecord of each record: an object is then taken from its former contact
	Columns []string // of the table whose rows are deleted, if they are known
	Parked  []Parked // what its reader could make no record of
	Skipped int      // what its reader has passed over by the source's definition
	// As, unless it is zero, lets the block take effect once. A repetition must bring the same records in the same order and under the
	// same Clock. It must also have the same cuts.
	As    node.Batch
	Clock int64 // the time of events that have none, and what now() is in the mapping, ms
	// Ready, unless nil, is called when the records are mapped and nothing is written yet. Its error ends the write. cuts is 0 if
	// each group takes its rows in one command and each row names its contact, and else a digest of which records are in which command.
	Ready func(cuts uint64) error
	// Resending is nil unless the records are parked ones.
	Resending *Resending
}

// asSent returns a record as it came.
func (b *Block) asSent(record int) []byte {
	if b.Sent != nil {
		return b.Sent[record]
	}
	return b.Records[record]
}

// WriteRecords takes records through the mapping of a source, as COPY would. Those that do not fit are parked, and the others are
// durable when it returns. After an error some may be stored or parked.
func (w *Writer) WriteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	for {
		m, err := w.newMapping(src, &b)
		if err != nil {
			return err
		}
		if err = m.mapBlock(ctx); err == nil && !m.stale {
			err = m.write(ctx)
		}
		m.release()
		if err != nil {
			return err
		}
		if !m.stale {
			m.reportCounts()
			return nil
		}
	}
}

// mapping turns one block into parts under one schema.
type mapping struct {
	*Writer
	src   *catalog.Source
	spec  *Spec
	block *Block

	sch       *schema.Schema
	parts     []mappedPart
	checked   bool // the mapping is known to fit the schema
	stale     bool // the schema has changed under some of the parts
	rejected  []rejection
	unmatched []row // that are dropped because no contact has their value of BY
	parked    []Parked
	counts    Counts   // what the meter is told once the block is written
	releases  []func() // they end the readers whose memory parts use
}

// mappedPart is a part with the row that each of its own was made of.
type mappedPart struct {
	change.Part
	rows    []row
	records [][]byte // of which the rows are
}

// rejection is why a row is parked.
type rejection struct {
	row
	reason string
}

func (w *Writer) newMapping(src *catalog.Source, b *Block) (*mapping, error) {
	spec, err := SpecOf(src)
	if err != nil {
		return nil, err
	}
	sch, _, err := w.schemasOf(src)
	if err != nil {
		return nil, err
	}
	return &mapping{Writer: w, src: src, spec: spec, block: b, sch: sch, parked: slices.Clone(b.Parked)}, nil
}

func (m *mapping) reject(r row, reason string) { m.rejected = append(m.rejected, rejection{r, reason}) }

func (m *mapping) release() {
	for _, done := range m.releases {
		done()
	}
}

// count tells the meter of a block that is written.
func (m *mapping) reportCounts() {
	meter := m.Meter(m.src)
	meter.Receive(len(m.block.Records) + len(m.block.Parked) + m.block.Skipped)
	m.counts.Skipped += uint64(m.block.Skipped)
	meter.add(m.counts)
}

func (m *mapping) write(ctx context.Context) error {
	if err := m.followMerges(ctx); err != nil {
		return err
	}
	var parts []change.Part
	for _, p := range m.parts {
		m.keepTimes(p)
		m.attachMessageInfo(m.src, p.Part, m.messagesOf(p))
		parts = append(parts, p.Part)
	}
	moved, err := m.leaveFormerOwners(ctx)
	if err != nil {
		return err
	}
	if moved != nil {
		m.markObjectDeletion(m.src, moved)
		parts = append(parts, moved)
	}
	if m.block.Ready != nil {
		cuts, err := m.cutsDigest(parts)
		if err == nil {
			err = m.block.Ready(cuts)
		}
		if err != nil || len(parts)+len(m.parked) == 0 {
			return err
		}
	}
	return m.deliver(ctx, m.src, delivery{m.sch, parts, m.parked, m.block.As, m.block.Resending})
}

func (m *mapping) cutsDigest(parts []change.Part) (uint64, error) {
	cuts, err := node.Cuts(m.sch, &change.Change{Parts: parts})
	if found := m.foundContacts(); found != nil { // a row may be another group's the next time
		return xxh3.HashString(fmt.Sprint(cuts, found)) | 1, err
	}
	if cuts == nil {
		return 0, err
	}
	leftOut := make([]int, len(m.rejected))
	for i, r := range m.rejected {
		leftOut[i] = r.record + r.element*len(m.block.Records)
	}
	slices.Sort(leftOut)
	if m.spec.where != nil { // a list that it reads may have changed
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

// wholeRows returns a row for each record.
func (m *mapping) wholeRows() []row {
	rows := make([]row, len(m.block.Records))
	for i := range rows {
		rows[i].record = i
		if m.block.Times != nil {
			rows[i].time = m.block.Times[i]
		}
		if m.block.Resending != nil {
			rows[i].time = m.block.Resending.madeAt[string(m.block.asSent(i))]
		}
	}
	return rows
}

// all maps the block, and finds the contacts of what it parks.
func (m *mapping) mapBlock(ctx context.Context) error {
	if err := m.findParkedContacts(ctx, m.parked); err != nil {
		return err
	}
	if m.spec.provider != nil {
		return m.mapPresetBlock(ctx)
	}
	return m.mapRows(ctx)
}

// mapRows applies one list to the block.
func (m *mapping) mapRows(ctx context.Context) error {
	rows, err := m.selectRows(ctx)
	if err != nil {
		return err
	}
	err = m.inBatches(rows, func(subset []row) error { return m.mapBatch(ctx, subset, len(subset) == len(rows)) }, m.reject)
	if err != nil {
		return err
	}
	return m.parkRejected(ctx)
}

// selectRows returns the rows that the list is applied to, with their times and the contacts that BY finds.
func (m *mapping) selectRows(ctx context.Context) (rows []row, err error) {
	for _, r := range m.wholeRows() {
		if isObject(m.block.Records[r.record]) {
			rows = append(rows, r)
		} else {
			m.reject(r, "the record is no JSON object")
		}
	}
	// A condition that asks nothing of the elements comes first, since the records that it skips need not have the array.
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

// inBatches makes an attempt for each batch of some rows, in their order. What COPY would refuse as a whole, such as a column that a
// strict base lacks, is halved until the rows that cause it stand alone. Those are given to refuse.
func (m *mapping) inBatches(rows []row, attempt func([]row) error, refuse func(r row, reason string)) error {
	if len(rows) == 0 {
		return nil
	}
	if len(rows) == 1 || len(rows) <= tabular.BatchRows && m.sizeOf(rows) <= maxBatchBytes {
		err := attempt(rows)
		reason := dataErrorReason(err)
		if reason == "" {
			return err
		}
		if err := m.checkMappingOnce(); err != nil {
			return err
		}
		if len(rows) == 1 {
			refuse(rows[0], reason)
			return nil
		}
	}
	if err := m.inBatches(rows[:len(rows)/2], attempt, refuse); err != nil {
		return err
	}
	return m.inBatches(rows[len(rows)/2:], attempt, refuse)
}

// sizeOf returns the length of the lines of some rows.
func (m *mapping) sizeOf(rows []row) (size int) {
	for i := range rows {
		size += rows[i].size(m.block.Records[rows[i].record]) + len("\n")
	}
	return size
}

// check keeps a fault of the mapping, such as a list that was dropped, from being taken for one of each record.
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

// together maps rows as one batch. only says that no other part will be made for the target.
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
		m.reject(rows[r.Row-1], r.Reason)
	}
	var part mappedPart
	if res.Part != nil {
		m.counts.Rounded += uint64(res.Rounded)
		part = m.finishPart(res, batch, im.Plan(), rows)
	}
	switch {
	case len(part.rows) == 0:
		done()
	case only:
		m.parts = append(m.parts, part)
		m.releases = append(m.releases, done)
	default: // a copy, since there may be thousands of readers
		defer done()
		own, err := change.Decode(change.Encode(nil, &change.Change{Parts: []change.Part{part.Part}}))
		if err != nil {
			return err
		}
		m.parts = append(m.parts, mappedPart{own.Parts[0], part.rows, part.records})
	}
	return nil
}

// finish gives elements their ids, and takes the rows that would lose data out of the part of a batch.
func (m *mapping) finishPart(res ingest.Result, batch *tabular.Batch, p *write.MappingPlan, rows []row) mappedPart {
	accepted := acceptedRows(batch, res.Rejected)
	if events, ok := res.Part.(*change.Track); ok && m.spec.each != "" {
		m.spec.numberElements(events, batch, p, accepted, rows)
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
	return part
}

// read returns a batch with a row or an error for each of some rows. Unless it fails, done must follow.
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
		_, _ = r.Next() // only a reader that has come to its end leaves its buffer to the next
		closeReader()
	}
	batch, err := r.Next()
	if err == nil && batch.Source != len(rows) {
		err = errors.New("a record is not one JSON object")
	}
	if err != nil {
		done()
		return nil, nil, unreadable(err)
	}
	return batch, done, nil
}

// unreadable keeps a want of memory from being taken for a fault of the records.
func unreadable(err error) error {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return diag.New(diag.Unavailable, diag.Span{}, "%s", known.Msg)
	}
	return intake.Unreadable(err)
}

// appendLine appends JSON with blanks for its line breaks.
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

func (m *mapping) fitFields(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	if err := m.claimAll(ctx, m.src, m.sch, m.spec.stmt.Target.Name, fields); err != nil {
		return nil, err
	}
	sch, err := m.fit(ctx, m.sch, m.spec.stmt.Target.Name, fields, givesIDs(m.spec.stmt))
	if err != nil {
		return nil, err
	}
	m.Meter(m.src).countWidened(m.sch, sch, m.spec.stmt.Target.Name, fields)
	m.stale = m.stale || len(m.parts) > 0 && sch.Version != m.sch.Version
	m.sch = sch
	return withKeepKinds(sch), nil
}

// parkRejected parks each row with its contact, if the mapping finds one in it, so that an erasure reaches it.
func (m *mapping) parkRejected(ctx context.Context) error {
	rows := make([]row, len(m.rejected))
	for i, r := range m.rejected {
		rows[i] = r.row
	}
	contacts, err := m.contactsOf(ctx, rows)
	if err != nil {
		return err
	}
	for i, r := range m.rejected {
		if i > 0 && contacts[i] == contacts[i-1] && m.sameMessage(r.row, rows[i-1]) {
			continue
		}
		p := Parked{Contact: contacts[i], Reason: r.reason, Message: r.alone(m.block.Records[r.record]), Earliest: r.time}
		if m.block.Sent != nil || m.block.Resending != nil { // a record that is sent again is known by its whole text
			p.Message = string(m.block.asSent(r.record))
		}
		if m.src.Kind == catalog.Kafka {
			p.Reason = withTimeOfRow(p.Reason, cmp.Or(r.time, m.block.Clock))
		}
		if m.block.As != (node.Batch{}) { // equal records of a topic are several
			p.Key = fmt.Sprintf("%x/%d/%d", m.block.As.Producer, m.block.As.Seq, r.record+r.element*len(m.block.Records))
		}
		m.parked = append(m.parked, p)
	}
	return nil
}

// cameTogether says whether two rows would be parked as the same message, as those that a preset makes of one record are.
func (m *mapping) sameMessage(a, b row) bool {
	return m.block.Sent != nil && &m.block.Sent[a.record][0] == &m.block.Sent[b.record][0]
}

// findOwners gives what a reader has parked its contact, where the message is a record in which the mapping finds one.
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
