package fastpath

import (
	"slices"
	"testing"
)

func TestWithout(t *testing.T) {
	asked := Without([]Path{Shipping, Broadcast}, func() {
		if On(Shipping) || !On(Unnest) {
			t.Error("exactly the named paths must be off")
		}
	})
	if !slices.Equal(asked, []Path{Unnest, Shipping}) {
		t.Errorf("asked: %v", asked)
	}
	if !On(Shipping) {
		t.Error("the path stayed off")
	}
}
