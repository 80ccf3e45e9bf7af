package fsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// CopyBase copies the image of a group without all bases but some. It decodes no shard, so it needs no memory for the others.
func CopyBase(w io.Writer, r io.Reader, keep ...schema.BaseID) error {
	whole := io.TeeReader(r, w)
	head := make([]byte, len(imageName)+1)
	if _, err := io.ReadFull(whole, head); err != nil {
		return noEOF(err)
	}
	version, err := replica.HeadVersion(head, imageName, imageVersion)
	if err == nil {
		err = readBases(whole, "dropped bases", func(schema.BaseID) error { return nil })
	}
	if err == nil {
		err = copySection(w, r, keep, "bases")
	}
	if err == nil && version >= 2 {
		err = copySection(w, r, keep, "bases with live segments")
	}
	if err == nil && version >= 4 {
		err = copySection(w, r, keep, "logs of consents")
	}
	return err
}

// copySection copies the entries of some bases from a list of bases with their pieces. The number of entries stands before them,
// so each but the last that is kept waits in memory.
func copySection(w io.Writer, r io.Reader, keep []schema.BaseID, what string) error {
	var waiting bytes.Buffer
	found := 0
	flush := func() error {
		if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(found))); err != nil {
			return err
		}
		_, err := waiting.WriteTo(w)
		return err
	}
	err := readBases(r, what, func(base schema.BaseID) error {
		copyTo := func(w io.Writer) error {
			_, err := io.Copy(w, &pieceReader{r: r})
			return err
		}
		if !slices.Contains(keep, base) {
			return copyTo(io.Discard)
		}
		found++
		if found < len(keep) {
			return writeShard(&waiting, base, copyTo)
		}
		return errors.Join(flush(), writeShard(w, base, copyTo))
	})
	if err != nil || found >= len(keep) {
		return err
	}
	return flush()
}

// SnapshotOf implements replica.Divisible.
func (m *Machine) SnapshotOf(bases []uint32) (replica.Image, error) {
	some := New(m.cfg)
	some.lives = map[schema.BaseID]*live.Shard{}
	for _, id := range bases {
		base := schema.BaseID(id)
		if s := m.Shard(base); s != nil {
			some.shards[base] = s
		}
		if l := m.Live(base); l != nil {
			some.lives[base] = l
		}
	}
	return some.Snapshot()
}

// ReadBases returns a machine outside any group, with only some bases of an image. It must be closed.
func ReadBases(cfg Config, r io.Reader, bases []uint32) (*Machine, error) {
	m := New(cfg)
	isOther := func(base schema.BaseID) bool { return !slices.Contains(bases, uint32(base)) }
	images, err := m.read(r, isOther, isOther)
	if err == nil {
		err = m.takeFeeds(New(cfg), images, false)
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}
