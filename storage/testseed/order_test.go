package testseed

import (
	"testing"
)

func TestInOrderSortsByKey(t *testing.T) {
	got := ""
	for key, value := range InOrder(map[string]string{"c": "3", "b": "2", "a": "1"}) {
		got += key + value
	}
	if got != "a1b2c3" {
		t.Errorf("got %s", got)
	}
}
