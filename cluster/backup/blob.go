package backup

import (
	"context"
	"encoding/binary"

	"github.com/klauspost/compress/zstd"
	"github.com/zeebo/xxh3"
)

// Within a part, blobs end where the content says, by a rolling hash of 64 bytes. So the ranges that have not changed give the same
// blobs again, even if what stands before them has grown.
const (
	blobPrefix   = "blobs/"
	minBlobBytes = 256 << 10
	maxBlobBytes = 4 << 20
	boundaryBits = 19 // a boundary every 512 KiB on average
)

// gear has what each byte adds to the rolling hash.
type gear [256]uint64

// gearOf depends on the key of an encrypted store, so that the sizes of blobs are no fingerprint of a content.
func gearOf(key naming) *gear {
	table := new(gear)
	for i := range table {
		if table[i] = xxh3.Hash([]byte{byte(i)}); key != nil {
			table[i] = binary.LittleEndian.Uint64(naming(key.mac(nil)).mac([]byte{byte(i)}))
		}
	}
	return table
}

// blobLength returns the length of the first blob of some bytes, which are maxBlobBytes or all that is left.
func (g *gear) blobLength(content []byte) int {
	var hash uint64
	for i := minBlobBytes; i < len(content); i++ {
		if hash = hash<<1 + g[content[i]]; hash>>(64-boundaryBits) == 0 {
			return i + 1
		}
	}
	return len(content)
}

func blobName(sum string) string { return blobPrefix + sum[:2] + "/" + sum }

// newCompressor returns the encoder of one backup. A global one would keep its buffers for good, and its channels cannot be
// shared between simulations.
func newCompressor() *zstd.Encoder {
	e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)) // only wrong options fail
	return e
}

func decompress(blob []byte) ([]byte, error) {
	d, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(2*maxBlobBytes), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	return d.DecodeAll(blob, nil)
}

// readBlob returns the verified content of a blob.
func (s *Store) readBlob(ctx context.Context, key naming, sum string) ([]byte, error) {
	content, err := s.read(ctx, blobName(sum))
	if unlessMissing(err) != nil {
		return nil, err
	}
	if err == nil && s.encrypted {
		content, err = s.decrypt(content)
	}
	if err == nil {
		content, err = decompress(content)
	}
	if err != nil || key.sum(content) != sum {
		return nil, s.damaged(blobName(sum))
	}
	return content, nil
}
