package world

import (
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestTextKeepsAHistory(t *testing.T) {
	for _, seed := range testseed.Several(t, 20) {
		want := Draw(seed, 3)
		want.violates = []string{"law 2, missing-mail: 104 never got c1"}
		got, err := ParseHistory("# A comment.\n\n" + want.String())
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s\nis read as\n%s\nwith the error %v", want, got, err)
		}
	}
}

func TestMistakesInAHistoryAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		"seed 1":                      "no nodes",
		"nodes 1\nnode 3":             "line 2",
		"nodes three":                 "invalid syntax",
		"setting rain":                "no such setting",
		"at 1s dance person 1 seed 1": "no such action",
		"at 1 buy person 1 seed 1":    "missing unit",
		"at 1s buy person 15 seed 1":  "from 0 to 14",
		"at 1s buy person 1 seed 1 2": "write a step as",

		"at 2s buy person 1 seed 1\nat 1s buy person 1 seed 1": "sort the steps",
	} {
		if _, err := ParseHistory(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", text, err, want)
		}
	}
}
