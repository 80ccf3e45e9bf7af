package command

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"testing"
)

func sampleList(n int) []Command {
	list := make([]Command, n)
	for i := range list {
		list[i] = *sample()
		list[i].Producer.Seq, list[i].Payload = uint64(i), fmt.Append(nil, "payload ", i)
	}
	return list
}

func TestListRoundTrip(t *testing.T) {
	for _, n := range []int{1, 2, 64} {
		list := sampleList(n)
		b, err := AppendList([]byte("x"), list)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeAll(b[1:]); err != nil || !reflect.DeepEqual(got, list) {
			t.Errorf("%d commands came back as %+v (%v)", n, got, err)
		}
	}
	if got, err := DecodeAll(encode(t, sample())); err != nil || len(got) != 1 || !reflect.DeepEqual(&got[0], sample()) {
		t.Errorf("a command alone came back as %+v (%v)", got, err)
	}
}

func TestListIsWholeOrRefused(t *testing.T) {
	b, err := AppendList(nil, sampleList(3))
	if err != nil {
		t.Fatal(err)
	}
	for n := range b {
		if _, err := DecodeAll(b[:n]); err == nil {
			t.Fatalf("a prefix of %d bytes was read", n)
		}
	}
	for i := range len(b) * 8 {
		bad := bytes.Clone(b)
		bad[i/8] ^= 1 << (i % 8)
		if _, err := DecodeAll(bad); !errors.Is(err, ErrChecksum) {
			t.Fatalf("bit %d: %v", i, err)
		}
	}
	// Behind a checksum that holds, every number that is not right is still found.
	for i := range len(b) - sumSize {
		bad := bytes.Clone(b)
		bad[i] ^= 0x41
		if _, err := DecodeAll(resum(bad)); err == nil {
			t.Fatalf("byte %d was changed and not found", i)
		}
	}
	if _, err := Decode(b); !errors.Is(err, ErrVersion) {
		t.Errorf("a program that knows no lists says %v", err)
	}
	large := sampleList(2)
	large[0].Payload = make([]byte, MaxPayload-ListOverhead)
	if out, err := AppendList([]byte("x"), large); !errors.Is(err, ErrTooLarge) || string(out) != "x" {
		t.Errorf("a list that is too long: %d bytes, %v", len(out), err)
	}
}
