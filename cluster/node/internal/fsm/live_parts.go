package fsm

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// The entry of a shard's live segments. Up to version 2 of the image its pieces are the bytes of live.Image.Encode. From version 3 on
// they are a length (u64), so many bytes of live.Image.EncodeWithout, and the image of each large table. The rows of these are the same
// shared parts that the catalog and the base's other shards have.

// largeTableBytes is scaled with the size of a large shard, so that a test which shrinks that covers both.
func (img *groupImage) largeTableBytes() int64 {
	return max(1, tables.LargeBytes*img.largeShardBytes/defaultLargeShardBytes)
}

func (img *groupImage) writeLive(w io.Writer, base schema.BaseID) error {
	state := img.lives[base]
	part := replica.Part{Name: fmt.Sprint("live-", base), Changed: img.changed[base].live}
	encode := func(w io.Writer) error { return writeWithLength(w, state.EncodeWithout(img.largeTableBytes())) }
	if large := state.LargeTables(img.largeTableBytes()); len(large) > 0 {
		part.Name += "-state"
		return writeLiveInParts(w, base, part, encode, large)
	}
	return replica.WritePart(w, part, func(w io.Writer) error { return writeShard(w, base, encode) })
}

func writeWithLength(w io.Writer, encoded []byte) error {
	if err := binary.Write(w, binary.LittleEndian, uint64(len(encoded))); err != nil {
		return err
	}
	_, err := w.Write(encoded)
	return err
}

// writeLiveInParts keeps the base's id and the end outside the parts, as writeInParts does.
func writeLiveInParts(w io.Writer, base schema.BaseID, state replica.Part, encode func(io.Writer) error, large []live.Table) error {
	if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(base))); err != nil {
		return err
	}
	if err := replica.WritePart(w, state, func(w io.Writer) error { return writePieces(w, base, encode) }); err != nil {
		return err
	}
	for _, t := range large {
		if err := beginLongPiece(w, t.Rows.ImageBytes()); err != nil {
			return err
		}
		if err := t.Rows.WriteInParts(w, base, t.ID); err != nil {
			return err
		}
	}
	return endPieces(w)
}

// readLive reads the pieces of an entry in an image of some version.
func (m *Machine) readLive(r io.Reader, base schema.BaseID, version byte) (*live.StoredImage, error) {
	pieces := &pieceReader{r: r}
	var state io.Reader = pieces
	var largeTables *bufio.Reader
	if version >= 3 {
		var length int64
		if err := binary.Read(pieces, binary.LittleEndian, &length); err != nil {
			return nil, noEOF(err)
		}
		state = io.LimitReader(pieces, length)
		largeTables = bufio.NewReader(pieces)
	}
	encoded, err := io.ReadAll(state)
	if err != nil {
		return nil, err
	}
	img, invalid := m.cfg.Live.Cache.DecodeImage(encoded, largeTables)
	// A file is verified at its end. Its damage must be reported, and not what the damaged bytes seem to say.
	if _, err := io.Copy(io.Discard, pieces); err != nil {
		return nil, err
	}
	if invalid != nil {
		return nil, fmt.Errorf("the live segments of base %d: %w", base, invalid)
	}
	return img, nil
}
