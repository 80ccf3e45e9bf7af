package fsm

import (
	"encoding/binary"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// defaultLargeShardBytes is Config.LargeShardBytes. A smaller shard is written faster as one file than as several.
const defaultLargeShardBytes = 4 << 20

// writeData writes the entry of a shard.
func (img *groupImage) writeData(w io.Writer, base schema.BaseID, pin *engine.Pin) error {
	name := fmt.Sprint("shard-", base)
	if pin.ShardBytes() >= img.largeShardBytes {
		return writeInParts(w, name, base, pin.View())
	}
	return replica.WritePart(w, replica.Part{Name: name, Changed: img.changed[base].data}, func(w io.Writer) error {
		return writeShard(w, base, func(w io.Writer) error { return storage.WriteImage(pin.View(), w) })
	})
}

// writeInParts is writeShard for a large shard. The base's id and the end lie outside the parts, and each part has whole pieces. So the
// entry can still be skipped when any of them is lost.
func writeInParts(w io.Writer, name string, base schema.BaseID, v *storage.View) error {
	if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(base))); err != nil {
		return err
	}
	for _, p := range storage.ImageParts(v) {
		part := replica.Part{Name: name + "-" + p.Name, Version: uint64(p.Version)}
		if err := replica.WritePart(w, part, func(w io.Writer) error { return writePieces(w, base, p.Write) }); err != nil {
			return err
		}
	}
	return endPieces(w)
}
