package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestSkipEntryNeedsItsPanic(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	if err := os.MkdirAll(filepath.Join(data, "d03", "log"), 0o700); err != nil {
		t.Fatal(err)
	}
	os.WriteFile(filepath.Join(data, "d03", "panic-1742-0000abcd"), nil, 0o600)
	for _, c := range []adminSkipEntryCmd{{data, "d03", 1741}, {data, "d04", 1742}, {filepath.Join(data, "d04"), "../d03", 1742}} {
		if c.Run(streams{out: new(bytes.Buffer)}) == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
	for range 2 {
		if err := (&adminSkipEntryCmd{data, "d03", 1742}).Run(streams{out: new(bytes.Buffer)}); err != nil {
			t.Error(err)
		}
	}
	if _, err := os.Stat(filepath.Join(data, "d03", "skip-1742-0000abcd")); err != nil {
		t.Error(err)
	}
}
