package parquetout

import (
	"bytes"
	"sync"

	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// Codec compresses the pages of a file.
type Codec uint8

// The codecs. Snappy is faster, and Zstd makes smaller files.
const (
	Snappy Codec = iota
	Zstd
)

// inFooter returns the codec as the format names it.
func (c Codec) inFooter() compress.Compression {
	if c == Zstd {
		return compress.Codecs.Zstd
	}
	return compress.Codecs.Snappy
}

// compressor keeps its buffers and its encoder, since building that costs more than compressing a page.
type compressor struct {
	zstd    *zstd.Encoder // nil until it is needed
	in, out []byte
}

var compressors = sync.Pool{New: func() any { return new(compressor) }}

// compress returns the body of a page, which is valid until the next call.
func (c *compressor) compress(levels, values []byte, codec Codec) (_ []byte, err error) {
	if codec == Zstd {
		out := bytes.NewBuffer(c.out[:0])
		err = c.writeZstd(out, levels, values)
		c.out = out.Bytes()
		return c.out, err
	}
	c.in = append(append(c.in[:0], levels...), values...)
	c.out = s2.EncodeSnappy(c.out[:cap(c.out)], c.in)
	return c.out, nil
}

// ownBlockBytes is the size from which levels get a block of their own, and so do not share an entropy code with the values.
const ownBlockBytes = 512

func (c *compressor) writeZstd(out *bytes.Buffer, levels, values []byte) error {
	if c.zstd == nil {
		// Only options that are out of range fail.
		c.zstd, _ = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithAllLitEntropyCompression(true),
			zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(pageBytes), zstd.WithEncoderCRC(false), zstd.WithZeroFrames(true))
	}
	c.zstd.ResetContentSize(out, int64(len(levels)+len(values)))
	_, err := c.zstd.Write(levels)
	if err == nil && len(levels) >= ownBlockBytes {
		err = c.zstd.Flush()
	}
	if err == nil {
		_, err = c.zstd.Write(values)
	}
	if err == nil {
		err = c.zstd.Close()
	}
	return err
}
