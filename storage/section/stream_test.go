package section

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

const longTexts = 8000

func longText(i int) []byte { return bytes.Repeat([]byte{byte(i)}, i%2000) }

func appendLongTexts(e *Encoder) {
	for i := range longTexts {
		e.Int(int64(i) << 40)
		e.Bytes(longText(i))
	}
}

func readLongTexts(r *Reader) error {
	d, err := r.Stream(1)
	if err != nil {
		return err
	}
	for i := range longTexts {
		if d.Int() != int64(i)<<40 || !bytes.Equal(d.Bytes(2000), longText(i)) {
			d.Fail("text %d differs", i)
		}
	}
	return d.End()
}

func TestLargeSectionPassesThroughAWindow(t *testing.T) {
	var whole, streamed bytes.Buffer
	var all, window Encoder
	appendLongTexts(&all)
	NewWriter(&whole).Section(1, all.B)
	NewWriter(&streamed).Encode(1, &window, func() { appendLongTexts(&window) })
	file := whole.Bytes()
	if !bytes.Equal(file, streamed.Bytes()) {
		t.Fatal("the bytes differ")
	}
	r := NewReader(&streamed)
	if err := readLongTexts(r); err != nil {
		t.Fatal(err)
	}
	if held := max(cap(r.buf), cap(window.B)); held > len(file)/2 {
		t.Errorf("%d of %d bytes were held", held, len(file))
	}
	for _, at := range []int{HeadSize, windowBytes + HeadSize, len(file) - 1} {
		if err := readLongTexts(NewReader(bytes.NewReader(file[:at]))); !errors.Is(err, errShort) {
			t.Errorf("cut at %d: %v", at, err)
		}
		file[at]++
		if err := readLongTexts(NewReader(bytes.NewReader(file))); !errors.Is(err, errCRC) {
			t.Errorf("damaged at %d: %v", at, err)
		}
		file[at]--
	}
}

func TestSectionThatChangesIsRefused(t *testing.T) {
	var e Encoder
	var calls byte
	err := NewWriter(io.Discard).Encode(1, &e, func() {
		calls++
		e.Byte(calls)
		appendLongTexts(&e)
	})
	if !errors.Is(err, errUnsteady) {
		t.Error(err)
	}
}
