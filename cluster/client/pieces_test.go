package client

import (
	"errors"
	"io"
	"net"
	"testing"
)

func TestPiecesAreReadAgainUntilReleased(t *testing.T) {
	p := &pieces{all: net.Buffers{[]byte("ab"), nil, []byte("cde")}}
	for range 2 {
		body, _ := p.Open()
		if got, err := io.ReadAll(body); string(got) != "abcde" || err != nil || p.Size() != 5 {
			t.Fatalf("read %q, %v", got, err)
		}
	}
	late, _ := p.Open()
	p.release()
	if got, err := io.ReadAll(late); len(got) > 0 || !errors.Is(err, errReleased) {
		t.Errorf("after the release %q is read, with %v", got, err)
	}
}
