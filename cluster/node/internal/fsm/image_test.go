package fsm

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestPieces writes images in pieces and reads them back, at awkward lengths, then cut off at every kind
// of place.
func TestPieces(t *testing.T) {
	for _, n := range []int{0, 1, maxPiece - 1, maxPiece, maxPiece + 1, 3*maxPiece + 7} {
		body := bytes.Repeat([]byte("muster"), n/6+1)[:n]
		var b bytes.Buffer
		if _, err := (pieceWriter{&b}).Write(body); err != nil {
			t.Fatal(err)
		}
		b.Write(make([]byte, 4))
		b.WriteString("what follows")
		whole := bytes.Clone(b.Bytes())
		got, err := io.ReadAll(&pieceReader{r: &b})
		if err != nil || !bytes.Equal(got, body) {
			t.Errorf("%d bytes came back as %d, %v", n, len(got), err)
		}
		if b.String() != "what follows" {
			t.Errorf("%d bytes: the reader took what is not its own", n)
		}
		end := len(whole) - len("what follows")
		for _, cut := range []int{0, 3, end / 2, end - 1} {
			if _, err := io.ReadAll(&pieceReader{r: bytes.NewReader(whole[:cut])}); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%d bytes cut at %d: %v", n, cut, err)
			}
		}
	}
	if _, err := io.ReadAll(&pieceReader{r: bytes.NewReader([]byte{0xff, 0xff, 0xff, 0x7f, 1})}); err == nil || !strings.Contains(err.Error(), "longer") {
		t.Errorf("a piece of 2 GB: %v", err)
	}
}

func TestImageIsReadOnlyOnAFreeCore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cores := make(BulkCores, 1)
		release := cores.await()
		image := strings.NewReader("cut")
		go New(Config{Alloc: slab.New(), BulkCores: cores}).Restore(image)
		time.Sleep(time.Hour)
		if image.Len() == 0 {
			t.Error("the image was read while the only core was taken")
		}
		release()
		cores.await()() // it hangs unless the failed restore has given the core back
	})
}

// TestHostileImage restores a group from bytes that are no image: an error, and what was there stays.
func TestHostileImage(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	m := New(Config{Alloc: slab.New()})
	m.ensure(7)
	for i := range 300 {
		b := make([]byte, r.IntN(200))
		for j := range b {
			b[j] = byte(r.Uint32())
		}
		if i%2 == 0 {
			b = append([]byte(imageName+"1"), b...)
		}
		if err := m.Restore(bytes.NewReader(b)); err == nil && len(b) > len(imageName)+5 {
			t.Errorf("%x was taken as an image", b)
		}
		if m.Shard(7) == nil {
			t.Fatalf("%x took the group's shard away", b)
		}
	}
}
