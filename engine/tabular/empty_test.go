package tabular

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
)

// TestEmptyPartsAreSkipped puts an empty part of each kind before and after one that has a row.
func TestEmptyPartsAreSkipped(t *testing.T) {
	for _, ending := range []string{"", ".csv", ".tsv", ".ndjson", ".json", ".parquet", ".arrow", ".arrows", ".xlsx"} {
		for _, compression := range []string{"", "gz", "zst"} {
			for _, content := range []string{"", "\r\n", "\ufeff"} {
				var empty bytes.Buffer
				z, _ := Compress(&empty, compression)
				_, _ = io.WriteString(z, content)
				_ = z.Close()
				files := map[string]string{"a" + ending: empty.String(), "b.csv": "x,y\n1,2\n", "c" + ending: empty.String()}
				for header, rows := range map[Header]int{HeaderFirst: 1, HeaderNone: 2} {
					got, err := readChain(files, Options{Dialect: Dialect{Header: header}})
					if err != nil || got != rows {
						t.Errorf("%q in %q %s, header %d: %d rows, %v", content, ending, compression, header, got, err)
					}
				}
			}
		}
	}
	if _, err := readChain(map[string]string{"a.csv": "", "b.parquet": ""}, Options{}); !errors.Is(err, ErrEmpty) {
		t.Errorf("only empty parts: %v", err)
	}
	const cutOff = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03"
	if _, err := readChain(map[string]string{"a.csv": "x\n1\n", "b.csv.gz": cutOff}, Options{}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a part that is cut off before its first byte: %v", err)
	}
}

func readChain(files map[string]string, opt Options) (rows int, _ error) {
	open := func(name string, opt Options) (*Reader, error) {
		return NewReader(strings.NewReader(files[name]), opt.Named(name))
	}
	c, err := OpenChain(open, slices.Sorted(maps.Keys(files)), opt)
	for err == nil {
		var b *Batch
		b, err = c.Next()
		if err == nil {
			rows += b.Rows
		}
	}
	if !errors.Is(err, io.EOF) {
		return 0, err
	}
	return rows, nil
}
