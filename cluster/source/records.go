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
	Parked  []Parked // what its reader could make no record of
	// As, unless it is zero, lets the block take effect once. A repetition must bring the same records in the same order and under the
	// same Clock. It must also have the same cuts.
	As    node.Batch
	Clock int64 // the time of events that have none, and what now() is in the mapping, ms
	// Ready, unless nil, is called when the records are mapped and nothing is written yet. Its error ends the write. cuts is 0 if
	// each group takes its rows in one command, and else a digest of which records are in which command.
	Ready func(cuts uint64) error
}

// WriteRecords takes records through the mapping of a source, as COPY would. Those that do not fit are parked, and the others are
// durable when it returns. After an error some may be stored or parked.
func (w *Writer) WriteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	stmt, err := copyOf(src)
	if err != nil {
		return err
	}
	for {
		sch, _, err := w.bases(src)
		if err != nil {
			return err
		}
		m := &mapping{Writer: w, src: src, stmt: stmt, block: &b, sch: sch, parked: slices.Clone(b.Parked)}
		if err = m.all(ctx); err == nil && !m.stale {
			err = m.write(ctx)
		}
		if m.release(); err != nil {
			return err
		}
		if !m.stale {
			w.Meter(src).Receive(len(b.Records) + len(b.Parked))
			return nil
		}
	}
}

// mapping turns one block into parts under one schema.
type mapping struct {
	*Writer
	src   *catalog.Source
	stmt  *ast.CopyFrom
	block *Block
	// needsKeys makes a key that the records lack a fault of theirs, and not null.
	needsKeys bool

	sch      *schema.Schema
	parts    []change.Part
	checked  bool // the mapping is known to fit the schema
	stale    bool // the schema has changed under some of the parts
	rejected []rejection
	parked   []Parked
	done     func() // ends the reader whose memory the only part uses
}

// rejection is why the record at an index of the block is parked.
type rejection struct {
	record int
	reason string
}

func (m *mapping) release() {
	if m.done != nil {
		m.done()
	}
}

func (m *mapping) write(ctx context.Context) error {
	if m.block.Ready != nil {
		cuts, err := m.cuts()
		if err == nil {
			err = m.block.Ready(cuts)
		}
		if err != nil || len(m.parts)+len(m.parked) == 0 {
			return err
		}
	}
	return m.deliver(ctx, m.src, delivery{m.sch, m.parts, m.parked, m.block.As})
}

func (m *mapping) cuts() (uint64, error) {
	cuts, err := node.Cuts(m.sch, &change.Change{Parts: m.parts})
	if cuts == nil {
		return 0, err
	}
	leftOut := make([]int, len(m.rejected))
	for i, r := range m.rejected {
		leftOut[i] = r.record
	}
	slices.Sort(leftOut)
	return xxh3.HashString(fmt.Sprint(cuts, leftOut)) | 1, nil
}

func (m *mapping) all(ctx context.Context) error {
	if err := m.findOwners(ctx, m.parked); err != nil {
		return err
	}
	objects := make([]int, 0, len(m.block.Records))
	for i, record := range m.block.Records {
		if record = bytes.TrimSpace(record); len(record) < 2 || record[0] != '{' || record[len(record)-1] != '}' {
			m.rejected = append(m.rejected, rejection{i, "the record is no JSON object"})
		} else {
			objects = append(objects, i)
		}
	}
	if err := m.some(ctx, objects, true); err != nil {
		return err
	}
	for some := range slices.Chunk(m.rejected, tabular.BatchRows) {
		if err := m.parkAll(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// some maps the records at some indexes. What COPY would refuse as a whole, such as a column that a strict base lacks, is halved
// until the records that cause it stand alone.
func (m *mapping) some(ctx context.Context, records []int, only bool) error {
	if len(records) == 0 {
		return nil
	}
	if len(records) <= tabular.BatchRows {
		err := m.together(ctx, records, only)
		reason := misfit(err)
		if reason == "" {
			return err
		}
		if err := m.check(); err != nil {
			return err
		}
		if len(records) == 1 {
			m.rejected = append(m.rejected, rejection{records[0], reason})
			return nil
		}
	}
	if err := m.some(ctx, records[:len(records)/2], false); err != nil {
		return err
	}
	return m.some(ctx, records[len(records)/2:], false)
}

// check keeps a fault of the mapping, such as a list that was dropped, from being taken for one of each record.
func (m *mapping) check() error {
	if m.checked {
		return nil
	}
	m.checked = true
	if reason := misfit(checkMapping(m.stmt, m.sch, m.bindOptions(m.sch))); reason != "" {
		return lastingError{diag.New(diag.Unavailable, diag.Span{}, "the list of the source no longer fits the base: %s", reason)}
	}
	return nil
}

// together maps records as one batch. only says that no other part will be made.
func (m *mapping) together(ctx context.Context, records []int, only bool) error {
	batch, done, err := m.read(m.stmt, records)
	if err != nil {
		return err
	}
	im := m.importOf(m.stmt)
	res, err := im.Map(ctx, batch)
	if err != nil {
		done()
		return err
	}
	for _, r := range res.Rejected {
		m.rejected = append(m.rejected, rejection{records[r.Row-1], r.Reason})
	}
	switch {
	case res.Part == nil:
		done()
	case only:
		m.parts, m.done = append(m.parts, res.Part), done
	default: // a copy, since there may be thousands of readers
		defer done()
		own, err := change.Decode(change.Encode(nil, &change.Change{Parts: []change.Part{res.Part}}))
		if err != nil {
			return err
		}
		m.parts = append(m.parts, own.Parts...)
	}
	return nil
}

// read returns a batch with a row or an error for each of the records. Unless it fails, done must follow.
func (m *mapping) read(stmt *ast.CopyFrom, records []int) (_ *tabular.Batch, done func(), err error) {
	size := len(records)
	for _, i := range records {
		size += len(m.block.Records[i])
	}
	lines := make([]byte, 0, size)
	for _, i := range records {
		lines = append(appendLine(lines, m.block.Records[i]), '\n')
	}
	opt := tabular.Options{Format: tabular.NDJSON, Keys: keysOf(stmt), KeysMayLack: !m.needsKeys, Unhashed: true}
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
	if err == nil && batch.Source != len(records) {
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

func (m *mapping) importOf(stmt *ast.CopyFrom) *ingest.Import {
	return ingest.NewImport(ingest.Config{Stmt: stmt, Skips: true, Fit: m.fitFields, Options: m.bindOptions}, keepingKinds(m.sch))
}

func (m *mapping) bindOptions(sch *schema.Schema) bind.Options {
	return bind.Options{Clock: m.block.Clock, Tables: m.node.Tables(sch)}
}

func (m *mapping) fitFields(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	if err := m.claimAll(ctx, m.src, m.sch, m.src.Target, fields); err != nil {
		return nil, err
	}
	sch, err := m.fit(ctx, m.sch, m.src.Target, fields, givesIDs(m.stmt))
	if err != nil {
		return nil, err
	}
	m.stale = m.stale || len(m.parts) > 0 && sch.Version != m.sch.Version
	m.sch = sch
	return keepingKinds(sch), nil
}

// parkAll parks each record with its contact, if the mapping finds one in it, so that an erasure reaches it.
func (m *mapping) parkAll(ctx context.Context, rejected []rejection) error {
	records := make([]int, len(rejected))
	for i, r := range rejected {
		records[i] = r.record
	}
	contacts, err := m.contactsOf(ctx, records)
	for i, contact := range contacts {
		p := Parked{Contact: contact, Reason: rejected[i].reason, Message: string(m.block.Records[records[i]])}
		if m.block.Sent != nil {
			p.Message = string(m.block.Sent[records[i]])
		}
		if m.block.As != (node.Batch{}) { // equal records of a topic are several
			p.Key = fmt.Sprintf("%x/%d/%d", m.block.As.Producer, m.block.As.Seq, records[i])
		}
		m.parked = append(m.parked, p)
	}
	return err
}

// findOwners gives what a reader has parked its contact, where the message is a record in which the mapping finds one.
func (m *mapping) findOwners(ctx context.Context, parked []Parked) error {
	messages := make([][]byte, len(parked))
	for i := range parked {
		messages[i] = []byte(parked[i].Message)
	}
	contacts, err := m.contactsIn(ctx, messages)
	for i, contact := range contacts {
		parked[i].Contact = cmp.Or(parked[i].Contact, contact)
	}
	return err
}

// contactsIn is contactsOf for all of some other records than those of the block.
func (m *mapping) contactsIn(ctx context.Context, records [][]byte) (contacts []string, _ error) {
	other := &mapping{Writer: m.Writer, src: m.src, stmt: m.stmt, block: &Block{Records: records, Clock: m.block.Clock}, needsKeys: m.needsKeys, sch: m.sch}
	all := make([]int, len(records))
	for i := range all {
		all[i] = i
	}
	for some := range slices.Chunk(all, tabular.BatchRows) {
		found, err := other.contactsOf(ctx, some)
		if err != nil {
			return nil, err
		}
		contacts = append(contacts, found...)
	}
	return contacts, nil
}

// contactsOf returns the contact of each record, or an empty text. An error is the server's.
func (m *mapping) contactsOf(ctx context.Context, records []int) ([]string, error) {
	contacts, stmt := make([]string, len(records)), onlyContact(m.stmt)
	var res ingest.Result
	batch, done, err := m.read(stmt, records)
	if err == nil {
		defer done()
		res, err = m.importOf(stmt).Draft(ctx, batch)
	}
	if err != nil && misfit(err) == "" {
		return nil, err
	}
	if half := len(records) / 2; err != nil && half > 0 {
		first, err := m.contactsOf(ctx, records[:half])
		if err != nil {
			return nil, err
		}
		second, err := m.contactsOf(ctx, records[half:])
		return append(first, second...), err
	}
	if err != nil || res.Part == nil {
		return contacts, nil
	}
	ids, next := change.ContactIDs(res.Part), 0
	for i := range contacts {
		if len(res.Rejected) > 0 && res.Rejected[0].Row == int64(i+1) {
			res.Rejected = res.Rejected[1:]
		} else if next < ids.Len() {
			contacts[i], next = string(ids.At(next)), next+1
		}
	}
	return contacts, nil
}
