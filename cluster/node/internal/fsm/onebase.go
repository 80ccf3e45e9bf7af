package fsm

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// CopyBase copies the image of a group without all bases but one. It decodes no shard, so it needs no memory for them.
func CopyBase(w io.Writer, r io.Reader, keep schema.BaseID) error {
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
	return err
}

// copySection copies the entry of one base from a list of bases with their pieces.
func copySection(w io.Writer, r io.Reader, keep schema.BaseID, what string) error {
	count := func(n uint32) error {
		_, err := w.Write(binary.LittleEndian.AppendUint32(nil, n))
		return err
	}
	found := false
	err := readBases(r, what, func(base schema.BaseID) error {
		copyTo := func(w io.Writer) error {
			_, err := io.Copy(w, &pieceReader{r: r})
			return err
		}
		if base != keep {
			return copyTo(io.Discard)
		}
		found = true
		return errors.Join(count(1), writeShard(w, base, copyTo))
	})
	if err != nil || found {
		return err
	}
	return count(0)
}
