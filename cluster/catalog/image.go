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
	"github.com/musterdb/muster/storage/schema"
)

// An image is the state as a line of JSON, made at once because it is small (a few hundred bytes for a base, eight
// for 8,192 loaded rows), and behind it the rows of look-ups and lists: the magic, the number of tables (u32, little
// endian), then for each, by base and id, its base (u32), its id (u32) and the image of its rows. An image of before
// there were tables is the JSON alone.
//
// A field of the JSON that this program does not know, or a newer version of the rows, is one of a newer program.
const (
	rowsName    = "MUSTROW"
	rowsVersion = 1
)

type image struct {
	state bytes.Buffer
	rows  []imageRows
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
	img := &image{}
	if err := json.NewEncoder(&img.state).Encode(&c.st); err != nil {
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
	total, err := img.state.WriteTo(w)
	if err != nil {
		return total, err
	}
	head := binary.LittleEndian.AppendUint32(append([]byte(rowsName), '0'+rowsVersion), uint32(len(img.rows)))
	n, err := w.Write(head)
	total += int64(n)
	for i := 0; i < len(img.rows) && err == nil; i++ {
		t := &img.rows[i]
		head = binary.LittleEndian.AppendUint32(head[:0], uint32(t.base))
		n, err = w.Write(binary.LittleEndian.AppendUint32(head, uint32(t.id)))
		total += int64(n)
		if err == nil {
			var more int64
			more, err = t.WriteTo(w)
			total += more
		}
	}
	return total, err
}

// Restore replaces the state by an image's.
func (c *Catalog) Restore(r io.Reader) error {
	fresh := NewKnowing(c.newest)
	fresh.st = newState()
	dec := json.NewDecoder(r)
	dec.DisallowUnknownFields()
	if err := dec.Decode(&fresh.st); err != nil {
		if strings.HasPrefix(err.Error(), "json: unknown field") { // encoding/json has no type for it
			err = fmt.Errorf("%w: %w", command.ErrVersion, err)
		}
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
	for _, l := range fresh.st.Loads {
		fresh.byProducer[l.Producer] = l
		fresh.traceBytes += len(l.Trace)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fresh.st.Principals.Succeed(&c.st.Principals)
	c.st, c.byProducer, c.traceBytes, c.rows = fresh.st, fresh.byProducer, fresh.traceBytes, fresh.rows
	c.indexKeys()
	c.signalSourcesRevised()
	c.revision++
	return nil
}

// readRows reads what stands behind the JSON.
func (c *Catalog) readRows(r *bufio.Reader) error {
	if _, err := r.ReadByte(); err != nil { // the end of the line
		return c.allThere(err)
	}
	head := make([]byte, len(rowsName)+1+4)
	n, err := io.ReadFull(r, head)
	if n == 0 {
		return c.allThere(err)
	}
	if err != nil {
		return err
	}
	if _, err := replica.HeadVersion(head[:len(rowsName)+1], rowsName, rowsVersion); err != nil {
		return err
	}
	for n := binary.LittleEndian.Uint32(head[len(rowsName)+1:]); n > 0; n-- {
		if err := c.readTable(r); err != nil {
			return err
		}
	}
	return c.allThere(io.EOF)
}

func (c *Catalog) readTable(r *bufio.Reader) error {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return err
	}
	base, id := schema.BaseID(binary.LittleEndian.Uint32(head[:])), schema.TableID(binary.LittleEndian.Uint32(head[4:]))
	for _, s := range c.st.Bases {
		i := tableAt(s, id)
		if s.Base != base || i < 0 {
			continue
		}
		t, err := tables.Read(r, s.Tables[i].Columns)
		if err != nil {
			return fmt.Errorf("base %d, table %d: %w", base, id, err)
		}
		if c.rows[base] == nil {
			c.rows[base] = map[schema.TableID]*tables.Table{}
		}
		c.rows[base][id] = t
		return nil
	}
	return fmt.Errorf("base %d has no table %d", base, id)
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
