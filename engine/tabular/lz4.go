package tabular

import (
	"encoding/binary"

	"github.com/pierrec/lz4/v4"
)

// unpackLZ4 fills dst from an LZ4 block; false if it does not fit exactly.
func unpackLZ4(dst, src []byte) bool {
	n, err := lz4.UncompressBlock(src, dst[:len(dst):len(dst)])
	return err == nil && n == len(dst)
}

// unpackHadoop fills dst from LZ4 blocks as Hadoop writes them, each after its two lengths.
func unpackHadoop(dst, src []byte) bool {
	for len(src) >= 8 {
		n, packed := uint64(binary.BigEndian.Uint32(src)), uint64(binary.BigEndian.Uint32(src[4:]))
		if n > uint64(len(dst)) || packed > uint64(len(src)-8) || !unpackLZ4(dst[:n], src[8:8+packed]) {
			return false
		}
		dst, src = dst[n:], src[8+packed:]
	}
	return len(dst) == 0 && len(src) == 0
}
