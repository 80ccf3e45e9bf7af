package change

import (
	"bytes"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestPreconditionsFollowTheirRows(t *testing.T) {
	part := &Delete{Precondition: &Precondition{Cells: []Column{{ID: 9, Type: schema.Type{Kind: schema.KindInt}, Ints: []int64{5, 6}}}, OnlyChecks: true}}
	part.IDs.AppendString("a")
	part.IDs.AppendString("b")
	decoded, err := Decode(Encode(nil, Cut(&Change{Parts: []Part{part}}, 2)[1]))
	if err != nil {
		t.Fatal(err)
	}
	if got := PreconditionOf(decoded.Parts[0]); !got.OnlyChecks || !slices.Equal(got.Cells[0].Ints, []int64{6}) {
		t.Errorf("the second row has %+v", got)
	}
}

func TestMisplacedPreconditionsAreRefused(t *testing.T) {
	encoded := func(p Part) []byte { return Encode(nil, &Change{Parts: []Part{p}})[2:] }
	empty := []byte{kindPrecondition, 0, 0, 0}
	for what, part := range map[string][]byte{
		"nested":              slices.Concat(bytes.Repeat(empty, 2), encoded(&Delete{})),
		"of no rows":          slices.Concat(empty, encoded(&Forget{})),
		"of more rows":        slices.Concat([]byte{kindPrecondition, 0, 1, 0}, encoded(&Delete{})),
		"of an ordinary load": encoded(&Upsert{Precondition: &Precondition{}}),
	} {
		if _, err := Decode(AppendPart(nil, part)); err == nil {
			t.Errorf("one that is %s is taken", what)
		}
	}
}
