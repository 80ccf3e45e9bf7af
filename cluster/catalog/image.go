package catalog

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/upgrade"
	"github.com/musterdb/muster/storage/schema"
)

// An image has, in this order:
//
//   - a line of JSON with the state that belongs to no base, made at once because it is small;
//   - the magic, the principals and the share of each base (image_base.go);
//   - the number of look-ups and lists (u32, little endian), then for each, by base and id, its base (u32), its id (u32) and the
//     image of its rows.
//
// Two older forms are still read. With version 1 of the magic, the first line has the whole state. Before there were tables, that
// line was all.
//
// A field of the JSON that this program does not know, or a newer version of the rows, is one of a newer program.
const (
	rowsName    = "MUSTROW"
	rowsVersion = 2
)

type image struct {
	state      bytes.Buffer
	principals bytes.Buffer
	bases      map[schema.BaseID]*baseState
	rows       []imageRows
	applied    uint64
}

type imageRows struct {
	base schema.BaseID
	id   schema.TableID
	*tables.Table
}

// Release does nothing: states of rows never change.
func (*image) Release() {}

// Snapshot returns the state's image.
func (c *Catalog) Snapshot() (replica.Image, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	bases, first := c.st.split()
	c.noteChanged(bases)
	img := &image{applied: c.applied, bases: bases}
	if err := json.NewEncoder(&img.principals).Encode(&principalsRecord{c.st.Principals}); err != nil {
		return nil, fmt.Errorf("encode the tokens and users: %w", err)
	}
	if err := json.NewEncoder(&img.state).Encode(&first); err != nil {
		return nil, fmt.Errorf("encode the catalog: %w", err)
	}
	for _, base := range slices.Sorted(maps.Keys(c.rows)) {
		for _, id := range slices.Sorted(maps.Keys(c.rows[base])) {
			img.rows = append(img.rows, imageRows{base, id, c.rows[base][id]})
		}
	}
	return img, nil
}

// WriteTo writes the image.
func (img *image) WriteTo(w io.Writer) (int64, error) {
	out := &replica.CountingWriter{To: w}
	err := img.write(out)
	return out.Written, err
}

func (img *image) write(w io.Writer) error {
	img.state.WriteString(rowsName)
	img.state.WriteByte('0' + rowsVersion)
	if _, err := img.state.WriteTo(w); err != nil {
		return err
	}
	if err := img.writeRecords(w); err != nil {
		return err
	}
	if err := binary.Write(w, binary.LittleEndian, uint32(len(img.rows))); err != nil {
		return err
	}
	for _, t := range img.rows {
		if err := t.write(w); err != nil {
			return err
		}
	}
	return nil
}

func (t imageRows) write(w io.Writer) error {
	writeIDs := func(w io.Writer) error {
		return binary.Write(w, binary.LittleEndian, []uint32{uint32(t.base), uint32(t.id)})
	}
	if t.RowBytes() >= tables.LargeBytes {
		if err := writeIDs(w); err != nil {
			return err
		}
		return t.WriteInParts(w, t.base, t.id)
	}
	// The version of a table is the log index of its last change.
	part := replica.Part{Name: fmt.Sprintf("table-%d-%d", t.base, t.id), Changed: t.Version()}
	return replica.WritePart(w, part, func(w io.Writer) error {
		if err := writeIDs(w); err != nil {
			return err
		}
		_, err := t.WriteTo(w)
		return err
	})
}

// decodeKnown takes a field that it does not know for the work of a newer program.
func decodeKnown(dec *json.Decoder, into any) error {
	dec.DisallowUnknownFields()
	err := dec.Decode(into)
	if err != nil && strings.HasPrefix(err.Error(), "json: unknown field") { // encoding/json has no type for it
		return fmt.Errorf("%w: %w", command.ErrVersion, err)
	}
	return err
}

// Restore replaces the state by an image's.
func (c *Catalog) Restore(r io.Reader) error {
	fresh := NewKnowing(c.newest)
	fresh.st = newState()
	dec := json.NewDecoder(r)
	if err := decodeKnown(dec, &fresh.st); err != nil {
		return fmt.Errorf("decode the catalog: %w", err)
	}
	if fresh.st.Cluster > c.newest {
		return fmt.Errorf("%w: version %d of the cluster, this program knows up to %d", command.ErrVersion, fresh.st.Cluster, c.newest)
	}
	rest := bufio.NewReaderSize(io.MultiReader(dec.Buffered(), r), 1<<16)
	if err := fresh.readRows(rest); err != nil {
		return fmt.Errorf("read the rows of look-ups and lists: %w", err)
	}
	if _, err := io.Copy(io.Discard, rest); err != nil {
		return err
	}
	if fresh.st.Cluster < VersionOfSafeDefaults {
		fresh.st.rewriteTexts(upgrade.Form.Text)
	}
	for _, l := range fresh.st.Loads {
		fresh.byProducer[l.Producer] = l
		fresh.traceBytes += len(l.Trace)
	}
	before := c.Bases()
	c.replaceBy(fresh)
	for _, sch := range slices.Concat(before, c.Bases()) {
		c.signalRevised(sch.Base)
		c.notify(sch.Base)
	}
	return nil
}

func (c *Catalog) replaceBy(fresh *Catalog) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fresh.st.Principals.Succeed(&c.st.Principals)
	c.st, c.byProducer, c.traceBytes, c.rows = fresh.st, fresh.byProducer, fresh.traceBytes, fresh.rows
	c.imaged, _ = c.st.split()
	c.applied = 0
	c.indexNames()
	c.indexKeys()
	c.signalSourcesRevised()
	c.revision++
}

// readRows reads what stands behind the JSON.
func (c *Catalog) readRows(r *bufio.Reader) error {
	if _, err := r.ReadByte(); err != nil { // the end of the line
		return c.endAfterLine(err)
	}
	head := make([]byte, len(rowsName)+1)
	n, err := io.ReadFull(r, head)
	if n == 0 {
		return c.endAfterLine(err)
	}
	if err != nil {
		return err
	}
	version, err := replica.HeadVersion(head, rowsName, rowsVersion)
	if err == nil && version >= 2 {
		err = c.readRecords(r)
	}
	if err != nil {
		return err
	}
	c.indexNames()
	var count uint32
	if err := binary.Read(r, binary.LittleEndian, &count); err != nil {
		return err
	}
	for range count {
		if err := c.readTable(r); err != nil {
			return err
		}
	}
	return c.allThere(io.EOF)
}

// endAfterLine judges an image that ends after its first line. Only those from before there were versions of the cluster may.
func (c *Catalog) endAfterLine(err error) error {
	if errors.Is(err, io.EOF) && c.st.Cluster != 0 {
		return io.ErrUnexpectedEOF
	}
	return c.allThere(err)
}

func (c *Catalog) readTable(r *bufio.Reader) error {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	base, id := schema.BaseID(binary.LittleEndian.Uint32(head[:])), schema.TableID(binary.LittleEndian.Uint32(head[4:]))
	s := c.baseByID(base)
	if s == nil || tableAt(s, id) < 0 {
		return fmt.Errorf("base %d has no table %d", base, id)
	}
	t, err := tables.Read(r, s.Tables[tableAt(s, id)].Columns)
	if err != nil {
		return fmt.Errorf("base %d, table %d: %w", base, id, err)
	}
	if !s.Tables[tableAt(s, id)].Refusals {
		t.SettleIfLarge()
	}
	if c.rows[base] == nil {
		c.rows[base] = map[schema.TableID]*tables.Table{}
	}
	c.rows[base][id] = t
	return nil
}

// allThere holds at the end of an image that each table has its rows.
func (c *Catalog) allThere(err error) error {
	if !errors.Is(err, io.EOF) {
		return err
	}
	for _, s := range c.st.Bases {
		for i := range s.Tables {
			if c.rows[s.Base][s.Tables[i].ID] == nil {
				return fmt.Errorf("those of %q are missing", s.Tables[i].Name)
			}
		}
	}
	return nil
}
