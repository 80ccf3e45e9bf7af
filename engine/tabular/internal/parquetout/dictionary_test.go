package parquetout

import (
	"bytes"
	"slices"
	"testing"
)

// Such texts have one key, since keys are padded with zeros.
func TestTextsThatDifferInTrailingZerosHaveTheirOwnCodes(t *testing.T) {
	v := values{data: append([]byte("a"), bytes.Repeat([]byte{0}, 2*keyBytes)...)}
	var want []uint32
	for i := range uint32(3 * guessedValues) {
		code := i % (keyBytes + 3)
		v.spans = append(v.spans, span{0, code + 1})
		want = append(want, code)
	}
	if got := newDictionary().appendCodes(nil, v, &layout{}); !slices.Equal(got, want) {
		t.Errorf("the codes are %v", got)
	}
}
