package backup

import (
	"context"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/zeebo/xxh3"
)

// Blobs end where the content says, by a rolling hash of 64 bytes. So the bases of an image that have not changed give the same
// blobs again, even if what stands before them has grown.
const (
	blobPrefix   = "blobs/"
	minBlobBytes = 256 << 10
	maxBlobBytes = 4 << 20
	boundaryBits = 19 // a boundary every 512 KiB on average
)

var gear = func() (table [256]uint64) {
	for i := range table {
		table[i] = xxh3.Hash([]byte{byte(i)})
	}
	return table
}()

// blobLength returns the length of the first blob of some bytes, which are maxBlobBytes or all that is left.
func blobLength(content []byte) int {
	var hash uint64
	for i := minBlobBytes; i < len(content); i++ {
		if hash = hash<<1 + gear[content[i]]; hash>>(64-boundaryBits) == 0 {
			return i + 1
		}
	}
	return len(content)
}

func blobName(sum string) string { return blobPrefix + sum[:2] + "/" + sum }

var compressor = sync.OnceValue(func() *zstd.Encoder {
	e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1)) // only wrong options fail
	return e
})

var decompressor = sync.OnceValue(func() *zstd.Decoder {
	d, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(2*maxBlobBytes)) // likewise
	return d
})

// readBlob returns the verified content of a blob.
func (s *Store) readBlob(ctx context.Context, sum string) ([]byte, error) {
	stored, err := s.read(ctx, blobName(sum))
	if unlessMissing(err) != nil {
		return nil, err
	}
	content, err := decompressor().DecodeAll(stored, nil)
	if err != nil || checksum(content) != sum {
		return nil, s.damaged(blobName(sum))
	}
	return content, nil
}

// Copy writes the content of a file of a backup. It writes nothing that it has not verified.
func (s *Store) Copy(ctx context.Context, w io.Writer, f *StoredFile) error {
	for _, sum := range f.Blobs {
		content, err := s.readBlob(ctx, sum)
		if err == nil {
			_, err = w.Write(content)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
