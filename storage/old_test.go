package storage

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestOldVersions applies logs, and reads the images at their ends, that the programs before format versions 2, 3
// and 4 wrote: both give the state whose hash the program noted in the log's last line.
func TestOldVersions(t *testing.T) {
	for _, version := range []string{"v1", "v2", "v3"} {
		t.Run(version, func(t *testing.T) { oldVersion(t, version) })
	}
}

func oldVersion(t *testing.T, version string) {
	log, err := os.ReadFile("testdata/" + version + ".log.hex")
	if err != nil {
		t.Fatal(err)
	}
	s := New(slab.New(), &schema.Schema{})
	want := ""
	for i, line := range strings.Split(strings.TrimSpace(string(log)), "\n") {
		if hash, ok := strings.CutPrefix(line, "state "); ok {
			want = hash
			break
		}
		b, err := hex.DecodeString(line)
		if err != nil {
			t.Fatal(err)
		}
		ch, err := change.Decode(b)
		if err != nil {
			t.Fatalf("line %d: %v", i, err)
		}
		mustApply(t, s, ch.Parts...)
	}
	if got := fmt.Sprintf("%x", StateHash(&s.View)); got != want {
		t.Errorf("the log leads to state %s, not %s", got, want)
	}
	back, err := ReadImage(slab.New(), bytes.NewReader(oldImage(t, version)))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x", StateHash(&back.View)); got != want {
		t.Errorf("the image holds state %s, not %s", got, want)
	}
}

// TestOldImages reads one shard in each encoding from before ImageParts. Release 0.3.0 wrote the files and gave the hash. The shard has
// two chunks, sparse attributes, members, packed blocks of every type, and two event types that share a dictionary.
func TestOldImages(t *testing.T) {
	const (
		stateHash   = 0xc9846bd37a4dcf81
		page, cart  = 3, 4
		url         = schema.FirstPropID + 1
		leastSparse = 4
	)
	for _, name := range []string{"plain", "dense", "undivided"} {
		t.Run(name, func(t *testing.T) {
			s, err := ReadImage(slab.New(), bytes.NewReader(oldImage(t, name)))
			if err != nil {
				t.Fatal(err)
			}
			defer s.Free()
			if got := StateHash(&s.View); got != stateHash {
				t.Errorf("the image holds state %x", got)
			}
			if got := sparseChunks(s); got < leastSparse {
				t.Errorf("only %d chunks are sparse after reading", got)
			}
			if texts := s.Events.Texts(page, url); texts == nil || texts != s.Events.Texts(cart, url+1) {
				t.Error("properties of one name do not share their dictionary")
			}
			var image bytes.Buffer
			if err := WriteImage(&s.View, &image); err != nil {
				t.Fatal(err)
			}
			back, err := ReadImage(slab.New(), &image)
			if err != nil {
				t.Fatal(err)
			}
			defer back.Free()
			if got := StateHash(&back.View); got != stateHash {
				t.Errorf("written again, the image holds state %x", got)
			}
		})
	}
}

func oldImage(t *testing.T, version string) []byte {
	t.Helper()
	f, err := os.Open("testdata/" + version + ".image.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	img, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return img
}
