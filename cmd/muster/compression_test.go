package main

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
)

func TestParquetHasItsCodec(t *testing.T) {
	t.Parallel()
	s := berlinShop(t)
	const export = "COPY (SELECT contact, time, amount FROM buy) TO '%s' %s"
	for table, c := range map[string]struct {
		with  string
		codec compress.Compression
	}{
		"by_default": {"", compress.Codecs.Snappy},
		"smaller":    {"WITH (compression = 'ZSTD')", compress.Codecs.Zstd},
	} {
		path := filepath.Join(s.dir, table+".parquet")
		s.run(exitOK, fmt.Sprintf(export, path, c.with))
		f, err := file.OpenParquetFile(path, false)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if chunk, err := f.MetaData().RowGroup(0).ColumnChunk(0); err != nil || chunk.Compression() != c.codec {
			t.Errorf("%s is not compressed with %v: %v", table, c.codec, err)
		}
		s.run(exitOK, fmt.Sprintf("COPY %s FROM '%s'", table, path))
		s.is("SELECT sum(b.amount) FROM "+table+" a JOIN buy b USING (contact, time, amount)", "40")
	}
	mustSay(t, s.run(exitFailed, fmt.Sprintf(export, filepath.Join(s.dir, "t.parquet"), "WITH (compression = 'gzip')")), "'snappy' or 'zstd'")
	mustSay(t, s.run(exitFailed, fmt.Sprintf(export, filepath.Join(s.dir, "t.csv"), "WITH (compression = 'zstd')")), "add .gz or .zst")
}
